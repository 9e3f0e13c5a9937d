/** A wallet with events and their sum. `wallet.ts alice 100 -30` deposits 100, then withdraws 30: see docs/recipes.md. */
import { connect, type Transaction } from 'mokka-cluster/client';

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

async function handle(tx: Transaction, name: string, amount: number): Promise<string> {
  const balances = tx.kv<number>('balance/', JSON);
  const before = (await balances.get(name))?.value ?? 0;
  const events = decide(before, amount);
  if (events === null) return `refused, balance ${before}`;
  const balance = events.reduce(evolve, before);
  for (const event of events) tx.append(`wallet/${name}`, JSON.stringify(event));
  balances.put(name, balance);
  return `stored, balance ${balance}`;
}

async function main([name, ...words]: string[]): Promise<void> {
  const amounts = words.map(Number);
  if (name === undefined || amounts.length === 0 || !amounts.every(Number.isSafeInteger))
    throw new Error('give a name and whole numbers, such as  alice 100 -30');
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  for (const amount of amounts) {
    const { result } = await log.transaction((tx) => handle(tx, name, amount));
    console.log(result);
  }
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
