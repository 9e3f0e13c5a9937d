import { join } from 'node:path';
import { REPOSITORY } from '../../support/repository';

/** The diagnostics channel that reports the head of each HTTP response. */
export const ANSWERS = 'http.client.response.finish';

/**
 * A program that repeats a call with pauses, until three more calls have shared an open request. It does not
 * close its client. At its exit it prints that count, and whether the request is still open.
 */
export function rareCalls(call: string): string {
  return `
const { connect } = require(${JSON.stringify(join(REPOSITORY, 'dist', 'client'))});
const log = connect({ endpoints: [process.env.ENDPOINT], token: process.env.TOKEN });
let last;
let shared = 0;
require('node:diagnostics_channel').subscribe('${ANSWERS}', ({ request }) => {
  last = request;
  shared = -1;
});
process.on('exit', () => console.log(JSON.stringify({ shared, isOpen: !last.writableEnded && !last.destroyed })));
(async () => {
  for (let count = 0; shared < 3 && count < 300; count++, shared++) {
    await require('node:timers/promises').setTimeout(50);
    await ${call};
  }
})();
`;
}
