/** Exported types that must also fit programs of 0.1.0. The node itself uses the exact types. */
import type * as api from './api';
import type * as tcp from './TCPMokka';

/**
 * The same fields, which an object may leave out. Unlike with `Partial`, a read of one is not `undefined` to the compiler, so programs
 * that read them still compile. TypeScript infers such fields from a mapped type; there is no syntax for them.
 */
type MayLeaveOut<Fields> = Partial<Boxed<Fields>> extends Boxed<infer Inferred> ? Inferred : never;
type Boxed<Fields> = { [Name in keyof Fields]: [Fields[Name]] };

/** The result of `info`. A node always returns `floor`. An object of your own may leave it out, as in 0.1.0. */
export type NodeInfo = Omit<api.NodeInfo, 'floor'> & MayLeaveOut<Pick<api.NodeInfo, 'floor'>>;

/** The settings of a node that uses TCP. Give `members`. Programs of 0.1.0 give `index` instead. */
export type TCPMokkaSettings = Omit<tcp.TCPMokkaSettings, 'members'> &
  MayLeaveOut<Pick<tcp.TCPMokkaSettings, 'members'> & { readonly index: number }>;

/** `Db` as 0.1.0 had it. Programs may have implemented it themselves. */
export interface DbFace {
  getEntry(): Pick<ReturnType<api.Db['getEntry']>, 'get'>;
  getState(): { getInfo(): Promise<NodeInfo>; getStatus(): Promise<readonly api.MemberStatus[]> };
}
