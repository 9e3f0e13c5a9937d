import { tortureApplication } from '../../torture/application/tortureApplication';

/** So short that the run has only the steps which it never leaves out. Those take longer than this. */
const SECONDS = 30;

test('an application has one invoice and a mail for each order, through kills, freezes, deploys, a wipe and upgrades', async () => {
  const seed = Number(process.env['CI_SEED'] ?? 1);
  const said = [`torture --application --seconds ${SECONDS} --seed ${seed}`];
  const { fault, folder, words } = await tortureApplication({
    seconds: SECONDS,
    seed,
    say: (line) => said.push(line),
  });
  if (fault !== null) throw new Error([...said, words, fault, `kept in ${String(folder)}`].join('\n'));
});
