/**
 * A wallet with events and their sum: see docs/recipes.md. `wallet.mts alice 100 -30` deposits 100, then
 * withdraws 30. `wallet.mts alice` replays the events.
 */
import { connect, type LogClient, type Transaction } from 'mokka-cluster/client';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

const FEE = 1;

interface WalletEvent {
  readonly type: 'deposited' | 'withdrawn' | 'charged';
  readonly amount: number;
}

function evolve(balance: number, { type, amount }: WalletEvent): number {
  return type === 'deposited' ? balance + amount : balance - amount;
}

/**
 * Returns the events of a command, or null to refuse it. It may run several times, so it has no other effect.
 */
function decide(balance: number, amount: number): WalletEvent[] | null {
  if (amount >= 0) return [{ type: 'deposited', amount }];
  if (balance + amount < FEE) return null;
  return [
    { type: 'withdrawn', amount: -amount },
    { type: 'charged', amount: FEE },
  ];
}

async function handle(tx: Transaction, name: string, amount: number): Promise<string> {
  const balances = tx.kv<number>('balance/', JSON);
  const before = (await balances.get(name))?.value ?? 0;
  const events = decide(before, amount);
  if (events === null) return `refused, balance ${before}`;
  const balance = events.reduce(evolve, before);
  for (const event of events) tx.events<WalletEvent>('wallet/', JSON).append(name, event);
  balances.put(name, balance);
  return `stored, balance ${balance}`;
}

/** Loads the events of one key, oldest first. After a trim it fails with TRIMMED, since some may be gone. */
function load(log: LogClient, name: string): Promise<WalletEvent[]> {
  const wallets = log.events<WalletEvent>('wallet/', JSON);
  return Array.fromAsync(wallets.scan({ key: name }), ({ value }) => value);
}

function statementOf(events: readonly WalletEvent[]): string {
  const lines = events.map(({ type, amount }) => `${type} ${amount}`);
  return [...lines, `balance ${events.reduce(evolve, 0)}`].join(', ');
}

async function main([name, ...words]: string[]): Promise<void> {
  const amounts = words.map(Number);
  if (name === undefined || !amounts.every(Number.isSafeInteger))
    throw new Error('give a name and whole numbers, such as  alice 100 -30');
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  if (amounts.length === 0) console.log(statementOf(await load(log, name)));
  for (const amount of amounts) {
    const { result } = await log.transaction((tx) => handle(tx, name, amount));
    console.log(result);
  }
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
