import { performance } from 'node:perf_hooks';
import {
  AnswerBudget,
  type BudgetPart,
  PromptTurns,
  COMMAND_BYTES_IN_FLIGHT_MAX,
  COMMAND_BYTES_OWN,
  COMMANDS_TURN_MS,
} from '../../../../src/prompt/answers/CommandLoad';

describe('AnswerBudget', () => {
  let budget: AnswerBudget;
  let woken: string[];

  beforeEach(() => {
    budget = new AnswerBudget();
    woken = [];
  });

  const open = (name: string): BudgetPart => budget.open(() => woken.push(name));

  /** A prompt that holds all that is shared, beside its own part. */
  function openGreedy(): BudgetPart {
    const greedy = open('greedy');
    expect(greedy.tryTake(COMMAND_BYTES_OWN + COMMAND_BYTES_IN_FLIGHT_MAX)).toBe(true);
    return greedy;
  }

  test('a prompt gets exactly its own bytes when others hold the whole shared budget', () => {
    openGreedy();
    const modest = open('modest');
    expect(modest.tryTake(COMMAND_BYTES_OWN)).toBe(true);
    expect(modest.tryTake(1)).toBe(false);
    modest.release(COMMAND_BYTES_OWN);
    expect(modest.tryTake(COMMAND_BYTES_OWN)).toBe(true);
  });

  test('a refused request takes no bytes from the budget', () => {
    const greedy = openGreedy();
    expect(greedy.tryTake(1)).toBe(false);
    greedy.release(1);
    expect(greedy.tryTake(1)).toBe(true);
  });

  test('a refused prompt is called back once when bytes are released', () => {
    const greedy = openGreedy();
    const waiting = open('waiting');
    waiting.tryTake(COMMAND_BYTES_OWN + 10);
    waiting.tryTake(COMMAND_BYTES_OWN + 10);
    expect(woken).toEqual([]);
    greedy.release(10);
    expect(woken).toEqual(['waiting']);
    expect(waiting.tryTake(COMMAND_BYTES_OWN + 10)).toBe(true);
    greedy.release(10);
    expect(woken).toEqual(['waiting']);
  });

  test('an overdraft frees no shared bytes when it is released, and none are lost', () => {
    const greedy = openGreedy();
    greedy.take(1000);
    greedy.release(1000);
    expect(greedy.tryTake(1)).toBe(false);
    greedy.release(COMMAND_BYTES_OWN + COMMAND_BYTES_IN_FLIGHT_MAX);
    const next = open('next');
    expect(next.tryTake(COMMAND_BYTES_OWN + COMMAND_BYTES_IN_FLIGHT_MAX)).toBe(true);
    expect(next.tryTake(1)).toBe(false);
  });

  test('a released overdraft does not raise the limit of its prompt', () => {
    const greedy = openGreedy();
    const late = open('late');
    late.take(COMMAND_BYTES_OWN + 1000);
    late.release(COMMAND_BYTES_OWN + 1000);
    expect(late.tryTake(COMMAND_BYTES_OWN)).toBe(true);
    expect(late.tryTake(1)).toBe(false);
    greedy.release(1);
    expect(late.tryTake(2)).toBe(false);
  });
});

describe('PromptTurns', () => {
  let now: number;
  let turns: PromptTurns;

  beforeEach(() => {
    now = 0;
    jest.spyOn(performance, 'now').mockImplementation(() => now);
    turns = new PromptTurns();
  });
  afterEach(() => jest.restoreAllMocks());

  const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  test('a turn ends after COMMANDS_TURN_MS, and the next turn has its full time', async () => {
    expect(turns.over).toBe(false);
    now += COMMANDS_TURN_MS - 1;
    expect(turns.over).toBe(false);
    now += 1;
    expect(turns.over).toBe(true);
    await nextTurn();
    expect(turns.over).toBe(false);
  });

  test('tasks that each fill a turn run one per turn, first come, first served', async () => {
    const done: string[] = [];
    const work = (name: string, again: number): void =>
      turns.soon(() => {
        done.push(name);
        now += COMMANDS_TURN_MS;
        if (again > 0) work(name, again - 1);
      });
    work('a', 2);
    work('b', 1);
    expect(done).toEqual([]);
    const each: number[] = [];
    for (let turn = 0; turn < 5; turn++) {
      await nextTurn();
      each.push(done.length);
    }
    expect(each).toEqual([1, 2, 3, 4, 5]);
    expect(done).toEqual(['a', 'b', 'a', 'b', 'a']);
  });

  test('work that takes no time is all done in the next turn', async () => {
    let done = 0;
    for (let count = 0; count < 10; count++) turns.soon(() => done++);
    await nextTurn();
    expect(done).toBe(10);
  });
});
