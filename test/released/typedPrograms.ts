/** Programs that call, pass, wrap, override and implement our methods. Each compiled with its release's types. */

const IMPORTS = `
import { TCPMokka, type HttpNode, type MemberStatus, type TrimApi, type Trimmed } from 'mokka-cluster';
import { LogClient, type RequestOptions } from 'mokka-cluster/client';

declare const node: TCPMokka, api: TrimApi, served: HttpNode, log: LogClient;
declare function timed<Args extends unknown[], Result>(call: (...args: Args) => Result): (...args: Args) => Result;
type ClientOptions = NonNullable<Parameters<LogClient['trim']>[1]>;
`;

const OF_BOTH = `
export class Plain extends TCPMokka { override trim(index: number) { return super.trim(index); } }
export class Passing extends TCPMokka {
  override trim(...args: Parameters<TCPMokka['trim']>) { return super.trim(...args); }
}
export class Client extends LogClient {
  override trim(index: number, options?: RequestOptions) { return super.trim(index, options); }
}
export const fake: TrimApi = { trim: async (index) => ({ floor: index }) };
export const wrapper: HttpNode = { ...served, trim: (...args) => served.trim(...args) };
export const apis: TrimApi[] = [node, log, served, { trim: timed(api.trim) }];
export const fakeClient: Pick<LogClient, 'trim'> = { trim: async (index, options) => ({ floor: options?.deadline ?? index }) };
export const clientWrapper: Pick<LogClient, 'trim'> = { trim: (...args) => log.trim(...args) };
export const inferred = [node.trim, api.trim, log.trim, timed(node.trim), timed(log.trim)] as const;
export const results: Promise<Trimmed>[] = [
  Promise.resolve(1).then(node.trim), Promise.resolve(1).then(log.trim),
  node.trim.call(node, 1), node.trim.apply(node, [1]), node.trim.bind(node, 1)(), timed(node.trim)(1),
];
node.trim = (index) => api.trim(index);
log.trim = timed(log.trim.bind(log));

declare const ownForce: RequestOptions & { force: string };
void log.trim(1, ownForce);
void log.trim.bind(log)(1, ownForce);

jest.spyOn(node, 'trim').mockImplementation(async (index) => ({ floor: index }));
jest.mocked(log).trim.mockResolvedValue({ floor: 1 });
export const mocked: jest.Mocked<TrimApi> = { trim: jest.fn() };

// @ts-expect-error Wrong options are reported.
void node.trim(1, { force: 'yes' });
// @ts-expect-error The same.
void node.trim(1, { forced: true });
// @ts-expect-error The same.
void log.trim(1, { force: 'yes' });

// The remedies of docs/upgrading.md.
export const labels: Partial<Record<keyof MemberStatus, string>> = { node: 'Node' };
export interface OwnForce extends RequestOptions { force: string }
`;

const OF_060 = `
export class WithReason extends TCPMokka {
  override trim(index: number, reason = 'by hand') { console.log(reason); return super.trim(index); }
}
export class WithOptions implements TrimApi {
  async trim(index: number, options?: { dryRun: boolean }) { return { floor: options?.dryRun ? 0 : index }; }
}
export const asOurs = (own: WithReason): [TCPMokka, TrimApi] => [own, own];
export const literal: HttpNode = { ...served, trim: async (index, reason: string = '') => ({ floor: index + reason.length }) };
export const all: Promise<Trimmed>[] = [...[1, 2].map(node.trim.bind(node)), ...[1, 2].map(api.trim, api)];
export const listener: (index: number, reason: string) => unknown = served.trim;

export interface Derived extends ClientOptions { reason: string }
export class Defaults implements ClientOptions { deadline = 1000; }
export const trimFor = (options: Derived) => log.trim(1, options);

export function numbers() {
  const { adds, writes, info, members, ...rest } = node.vitals();
  return rest;
}
`;

const OF_070 = `
import type { TrimOptions } from 'mokka-cluster/client';

type NodeOptions = Parameters<TCPMokka['trim']>[1];
export interface Derived extends NonNullable<NodeOptions> { reason: string }
export const isForced = (options: Derived): boolean => options.force ?? false;

export class Forcing extends TCPMokka {
  override trim(index: number, options?: { force?: boolean }) { return super.trim(index, { force: true, ...options }); }
}
export class Passing extends TCPMokka {
  override trim(index: number, options?: NodeOptions) { return super.trim(index, options); }
}
export class Client extends LogClient {
  override trim(index: number, options: TrimOptions = {}) { return super.trim(index, options); }
}
export const fakes: TrimApi[] = [
  { trim: async (index, options) => ({ floor: options?.force ? index : 0 }) },
  { trim: async (index, { force } = {}) => ({ floor: force ? index : 0 }) },
  { trim: (index, options = { force: true }) => log.trim(index, options) },
  { trim(index, options) { options ??= { force: true }; return node.trim(index, options); } },
  { trim: (...args) => node.trim(args[0], { force: args[1]?.force }) },
];
export const fakeClient: Pick<LogClient, 'trim'> = {
  trim: (index, options = {}) => node.trim(index, { force: 'force' in options && options.force }),
};
export const results: Promise<Trimmed>[] = [
  node.trim(1, undefined), served.trim(1, { force: true }), log.trim(1, { force: true, deadline: 1 }),
  node.trim.call(node, 1, { force: true }), node.trim.bind(node, 1)({ force: true }), timed(node.trim)(1, { force: true }),
  log.trim.call(log, 1, { force: true }), log.trim.bind(log)(1, { force: true }), timed(log.trim)(1, { force: true }),
];
export const either = (one: TCPMokka | LogClient) => [one.trim(1), one.trim(1, { force: true })];
export const anyNode = (one: TCPMokka | HttpNode | Forcing) => one.trim(1, { force: true });
export const anyClient = (one: LogClient | Client) => one.trim(1, { force: true });
export const derived: ClientOptions = { force: true };
export const named = (options: ClientOptions): TrimOptions => options;
jest.spyOn(node, 'trim').mockImplementation(async (index, options) => ({ floor: options?.force ? index : 0 }));

const { refusedTransactions, adds } = node.vitals();
export const refused = refusedTransactions?.codes.map((code) => refusedTransactions.refusedWith(code));
const counts: typeof refusedTransactions = adds;
export const isLoading = (member: MemberStatus): boolean => member.loadsPairs === true;
`;

/** By the names of their files. */
export const TYPED_PROGRAMS = {
  'ofBoth.ts': IMPORTS + OF_BOTH,
  'of060.ts': IMPORTS + OF_060,
  'of070.ts': IMPORTS + OF_070,
};
