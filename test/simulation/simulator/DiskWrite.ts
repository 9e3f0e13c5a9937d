import type { Entry } from '../../../src/entry/Entry';
import type { LogPoint } from '../../../src/entry/LogPoint';
import type { Receipts } from '../../../src/entry/Receipts';
import type { Membership } from '../../../src/api';
import type { HardState, LogStore } from '../../../src/storage/LogStore';
import type { MemberRegister } from '../../../src/storage/MemberRegister';

/** One write, as it is in the journal. */
export type DiskWrite =
  | { readonly kind: 'membership'; readonly membership: Membership }
  | { readonly kind: 'identity'; readonly identity: string }
  | { readonly kind: 'level'; readonly level: number }
  | { readonly kind: 'members'; readonly register: MemberRegister }
  | { readonly kind: 'hardState'; readonly hardState: HardState }
  | { readonly kind: 'append'; readonly entries: readonly Entry[]; readonly commitIndex: number }
  | { readonly kind: 'seal' }
  | { readonly kind: 'erase' }
  | { readonly kind: 'trim'; readonly floor: LogPoint }
  | {
      readonly kind: 'begin';
      readonly floor: LogPoint;
      readonly entries: readonly Entry[];
      readonly receipts: Receipts | null;
    };

/** Does one of the writes to a store. */
export function applyWrite(store: LogStore, write: DiskWrite): void {
  if (write.kind === 'membership') store.setMembership(write.membership);
  else if (write.kind === 'identity') store.setIdentity(write.identity);
  else if (write.kind === 'level') store.setLevel?.(write.level);
  else if (write.kind === 'members') store.setMemberRegister?.(write.register);
  else if (write.kind === 'hardState') store.saveHardState(write.hardState);
  else if (write.kind === 'seal') store.seal();
  else if (write.kind === 'erase') store.erasure?.step();
  else if (write.kind === 'trim') store.trimTo(write.floor);
  else if (write.kind === 'begin') store.beginAt(write.floor, write.entries, write.receipts);
  else store.append(write.entries, write.commitIndex);
}

/** How often a write waits for the disk. The marker is replaced as a whole, so its content and its name are synced. */
export function syncsOf({ kind }: DiskWrite): number {
  if (kind === 'seal') return 0;
  return ['membership', 'identity', 'level', 'members'].includes(kind) ? 2 : 1;
}
