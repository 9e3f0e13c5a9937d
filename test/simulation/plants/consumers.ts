import { ConsumerGuard } from '../../../src/consumers/ConsumerGuard';
import { readPassed } from '../../../src/consumers/passedConsumers';
import { BackgroundRead } from '../../../src/consumers/records/BackgroundRead';
import { UnfitPlantError, type Plant } from '../simulator/Plant';

/** The stories need stores with files. */
const onStore = (): void => undefined;

export const trimsBeforeNeededIsKnown: Plant = {
  name: 'trims-before-needed-is-known',
  story: 'A new leader trims by its settings while it first reads which logs the consumers need.',
  scenario: 'consumers-hold-logs',
  onStore,
  onStart(mokka) {
    const kept = mokka['keptLogs'];
    const first = kept.first.bind(kept);
    let knownInTerm = 0;
    kept.first = () => {
      const needed = first();
      if (needed !== null) knownInTerm = mokka.term;
      return knownInTerm === mokka.term ? needed : Infinity;
    };
  },
};

export const readCoversLaterLogs: Plant = {
  name: 'read-covers-later-logs',
  story: 'A leader that has found no consumer also trims the logs that came after that read.',
  scenario: 'consumers-hold-logs',
  onStore,
  onStart(mokka) {
    const { guard } = mokka['keptLogs'];
    if (!(guard instanceof ConsumerGuard)) throw new UnfitPlantError('the node protects no consumers');
    const search = new BackgroundRead(async () => {
      const { needed } = await readPassed(mokka['nodeReads'], Infinity);
      guard['found'] = { needed, at: performance.now() };
    });
    Object.assign(guard, { search });
  },
};

export const trimCheckUnconfirmed: Plant = {
  name: 'trim-check-unconfirmed',
  story: 'A node checks a trim against the consumers that it knows, and asks no leader for later ones.',
  scenario: 'consumers-refuse-trims',
  onStore,
  onStart(mokka) {
    mokka['nodeReads'].confirmed = () => Promise.resolve();
  },
};

export const fullDisksWaitForConsumer: Plant = {
  name: 'full-disks-wait-for-consumer',
  story: 'On full disks, retention waits for a consumer, which cannot save its progress then.',
  scenario: 'consumers-hold-days',
  onStore,
  onStart(mokka) {
    mokka['keptLogs'].mayPass = () => false;
  },
};

export const begunTrimIsRefused: Plant = {
  name: 'begun-trim-is-refused',
  story: 'The second try of a trim is refused for a consumer, while the first try removes its logs.',
  scenario: 'repeated-trim',
  onStore,
  onStart(mokka) {
    const kept = mokka['keptLogs'];
    const waivesCheck = kept.waivesCheck.bind(kept);
    kept.waivesCheck = () => waivesCheck(Infinity);
  },
};

export const passesBeforeRoomComes: Plant = {
  name: 'passes-before-room-comes',
  story: 'Retention passes a consumer right after a safe trim, whose room is not reported yet.',
  scenario: 'retention-on-full-disks',
  onStore,
  onStart(mokka) {
    mokka['keptLogs'].mayPass = () => mokka['replicatedLog'].fullness === 'quorum';
  },
};

export const passesAllFiles: Plant = {
  name: 'passes-all-files',
  story: 'On full disks, retention removes all files that a consumer needs, where one would do.',
  scenario: 'retention-on-full-disks',
  onStore,
  onStart({ retention }) {
    if (retention !== undefined) retention['nextStep'] = () => Infinity;
  },
};
