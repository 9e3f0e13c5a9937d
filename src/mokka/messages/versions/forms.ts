import type { PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST } from '../../../transport/hello';
import type { LogMessage } from '../LogMessage';
import type { MessageForm } from '../MessageForm';
import { answersV7 } from '../pushes/answers.v7';
import { forwardV7 } from '../pushes/forward.v7';
import { forwardInOrderV9 } from '../pushes/forwardInOrder.v9';
import { changeMembersV8 } from '../questions/changeMembers.v8';
import { lagsV8 } from '../questions/lags.v8';
import { membersChangedV8 } from '../questions/membersChanged.v8';
import { askLagsV7 } from '../questions/askLags.v7';
import { confirmV7 } from '../questions/confirm.v7';
import { confirmedV7 } from '../questions/confirmed.v7';
import { lagsV7 } from '../questions/lags.v7';
import { trimV7 } from '../questions/trim.v7';
import { trimRefusedV7 } from '../questions/trimRefused.v7';
import { appendV7 } from '../replication/append.v7';
import { appendedV7 } from '../replication/appended.v7';
import { askReceiptsV8 } from '../replication/askReceipts.v8';
import { commitV7 } from '../replication/commit.v7';
import { neededV8 } from '../replication/needed.v8';
import { readersV9 } from '../replication/readers.v9';
import { readmitV7 } from '../replication/readmit.v7';
import { receiptsV8 } from '../replication/receipts.v8';

/** Every message by its type. */
export type Messages = { readonly [Message in LogMessage as Message['type']]: Message };

/** The form of every message. */
type AllForms = { readonly [Type in keyof Messages]: MessageForm<Messages[Type]> };

/** The forms that a protocol version speaks. */
export type Forms = Partial<AllForms>;

/** Release 0.2.0 speaks this version. The forms of a released version never change (docs/developing.md). */
const VERSION_7 = {
  append: appendV7,
  appended: appendedV7,
  readmit: readmitV7,
  commit: commitV7,
  forward: forwardV7,
  answers: answersV7,
  confirm: confirmV7,
  confirmed: confirmedV7,
  askLags: askLagsV7,
  lags: lagsV7,
  trim: trimV7,
  trimRefused: trimRefusedV7,
} satisfies Forms;

/** Release 0.3.0 speaks this version. */
const VERSION_8 = {
  ...VERSION_7,
  askReceipts: askReceiptsV8,
  receipts: receiptsV8,
  needed: neededV8,
  lags: lagsV8,
  changeMembers: changeMembersV8,
  membersChanged: membersChangedV8,
} satisfies Forms;

const VERSION_9 = { ...VERSION_8, forwardInOrder: forwardInOrderV9, readers: readersV9 } satisfies Forms;

type Lowest = typeof PROTOCOL_VERSION_LOWEST;
type Latest = typeof PROTOCOL_VERSION;

/** The forms of each protocol version. The latest has one of every message: the compiler reports a missing one. */
export const FORMS: Readonly<Record<Lowest | 8, Forms> & Record<Latest, AllForms>> = {
  7: VERSION_7,
  8: VERSION_8,
  9: VERSION_9,
};
