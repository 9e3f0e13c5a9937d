import { join } from 'node:path';
import { Operator } from '../support/cluster/Operator';
import { TODAY } from './Release';

/** Programs that were written for 0.2.0 run with today's library while the members change. */

const PROGRAM = [join(__dirname, 'programOf020.cjs')];
const OWN_STORE = { OWN_STORE: '1' };

let person: Operator;
beforeEach(async () => (person = await Operator.ofFounders(3, { LIBRARY: TODAY.library })));
afterEach(() => person.cluster.end());

test('programs that pass no `changed` take a new member, and restart with the new file', async () => {
  person.cluster.startAll(PROGRAM);
  expect(await person.addLog(0)).toBe(1);
  await person.kill(2);
  await person.bringIn(3, 0, ['replace_member', '2'], PROGRAM);
  await person.writeFile(0);
  await person.kill(1);
  await person.restart(0, {}, PROGRAM);
  expect(await person.addLog(0)).toBe(2);
  await person.see(/"floor":0,"node":3/, 3, 'info');
  expect(person.cluster.node(3).lastWords).toContain('packetFrom was called');
});

test('custom stores of 0.2.0 block the first member change with an error that names their nodes, and one that missed it keeps running', async () => {
  const { cluster } = person;
  for (const node of [0, 1, 2]) cluster.start(node, OWN_STORE, PROGRAM);
  expect(await person.addLog(0)).toBe(1);
  const address = await person.newMember(3);
  await person.see(/CHANGE_REFUSED.*node 0 and node 1 and node 2 cannot save/, 0, 'add_member', address);

  await person.kill(2);
  for (const node of [0, 1]) await person.restart(node, {}, PROGRAM);
  await person.see(/"level":0/, 0, 'info');
  await person.see(/"ok":true/, 0, 'add_member', address);
  cluster.start(2, OWN_STORE, PROGRAM);
  await person.see(/store cannot save them/, 2, 'info');
  expect(await person.addLog(0)).toBe(2);
  expect(cluster.running).toHaveLength(3);
  await person.restart(2, {}, PROGRAM);
  expect(await person.addLog(2)).toBe(3);
});
