import { tortureApplication } from '../../torture/application/tortureApplication';

/** So short that the run has only the steps which it never leaves out. Those take longer than this. */
const SECONDS = 30;
/** A history of a dozen small segments. */
const LOGS = 10_000;

test('an application keeps its orders, conditions, consumers and backups right, through kills, freezes, deploys, a wipe and upgrades', async () => {
  const seed = Number(process.env['CI_SEED'] ?? 1);
  const said = [`torture --application --logs ${LOGS} --seconds ${SECONDS} --seed ${seed}`];
  const { fault, folder, words } = await tortureApplication({
    seconds: SECONDS,
    logs: LOGS,
    seed,
    say: (line) => said.push(line),
  });
  if (fault !== null) throw new Error([...said, words, fault, `kept in ${String(folder)}`].join('\n'));
});
