/** A wallet whose state is its events. `wallet.ts alice 100 -30` deposits 100, then withdraws 30: see docs/recipes.md. */
import { ConditionFailedError, connect, type LogClient } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

const FEE = 1;

interface WalletEvent {
  readonly type: 'deposited' | 'withdrawn' | 'charged';
  readonly amount: number;
}

function evolve(balance: number, { type, amount }: WalletEvent): number {
  return type === 'deposited' ? balance + amount : balance - amount;
}

/** Returns the events of a command, or null to refuse it. It may run several times, so it has no other effect. */
function decide(balance: number, amount: number): WalletEvent[] | null {
  if (amount >= 0) return [{ type: 'deposited', amount }];
  if (balance + amount < FEE) return null;
  return [
    { type: 'withdrawn', amount: -amount },
    { type: 'charged', amount: FEE },
  ];
}

async function handle(log: LogClient, key: string, amount: number): Promise<string> {
  let balance = 0;
  let last = 0;
  for (;;) {
    for await (const entry of log.scan({ key, from: last + 1 })) {
      balance = (JSON.parse(entry.log.value.value) as WalletEvent[]).reduce(evolve, balance);
      last = entry.index;
    }
    const events = decide(balance, amount);
    if (events === null) return `refused, balance ${balance}`;
    try {
      await log.append(key, JSON.stringify(events), { ifKeyLast: last });
      return `stored, balance ${events.reduce(evolve, balance)}`;
    } catch (error) {
      // Another writer was first, and nothing was stored: read its events, and decide again.
      if (!(error instanceof ConditionFailedError)) throw error;
    }
  }
}

async function main([name, ...words]: string[]): Promise<void> {
  const amounts = words.map(Number);
  if (name === undefined || amounts.length === 0 || !amounts.every(Number.isSafeInteger))
    throw new Error('give a name and whole numbers, such as  alice 100 -30');
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  for (const amount of amounts) console.log(await handle(log, `wallet/${name}`, amount));
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
