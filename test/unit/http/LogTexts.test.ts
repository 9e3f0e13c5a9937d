import { toLogEntry } from '../../../src/entry/Entry';
import { LogTexts } from '../../../src/http/answers/LogTexts';
import { LOG_TEXTS_MAX } from '../../../src/httpLimits';
import { buildLog, logs } from '../storage/logFixture';

test('logs that share a place in the cache keep their own JSON', () => {
  const texts = new LogTexts();
  const sharing = buildLog(logs(LOG_TEXTS_MAX + 1)).filter((_, at) => at % LOG_TEXTS_MAX === 0);
  for (const entry of [...sharing, ...sharing])
    expect(texts.jsonOf(entry)).toBe(JSON.stringify(toLogEntry(entry)));
});
