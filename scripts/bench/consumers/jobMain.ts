/** The process of one job. It gets the job in a message, and loads only the client that the job needs. */
import type { Target } from '../clients/Client';
import type { Job } from './Job';

async function run({ target, job }: { target: Target; job: Job }): Promise<void> {
  if (target.client === 'mokka')
    await (await import('./ourJobs.js')).runOurJob(target.ports, target.token, job);
  else if (target.client === 'bullmq' || target.client === 'graphile')
    await (await import('./queueJobs.js')).runQueueJob(target, job);
  else await (await import('./natsJobs.js')).runNatsJob(target.port, target.peersDirectory, job);
}

process.once('message', (message: Parameters<typeof run>[0]) => void run(message));
process.once('disconnect', () => process.exit());
