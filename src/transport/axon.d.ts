/**
 * axon has no types of its own. The used parts are typed in axonSockets.ts, which is also read by the
 * compilers of users.
 */
declare module 'axon' {
  export const ReqSocket: unknown;
  export const RepSocket: unknown;
}
