import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DESK_FILE, REPLIES, TICKET_WAIT_MS, TICKETS } from './programs/model';
import { example } from '../../support/pages';

export const PYTHON_STARTED = 'started with Python';

/** Does what `programs/desk.ts` does. */
const HANDLER = `def handle(event):
    ticket = json.loads(event["log"]["value"]["value"])
    line = f"{ticket['number']} {ticket['kind']}\\n"
    wait_ms = event["createdAt"] + ${TICKET_WAIT_MS} - int(1000 * time.time())
    with open("${DESK_FILE}", "a+") as file:
        file.seek(0)
        if ticket["kind"] == "dies" and line not in file.readlines():
            file.write(line)
            return {"error": "ask the operator", "giveUp": True}
        if ticket["kind"] == "waits" and wait_ms > 0:
            file.write(line)
            return {"retryInMs": wait_ms}
        file.write(f"{ticket['number']} python\\n")
    person = event["log"]["key"][${TICKETS.length}:]
    return {"logs": [{"key": "${REPLIES}" + person, "value": str(ticket["number"])}]}

`;

/** Writes the manual's worker into a folder, with that handler. Returns its file. */
export function writePythonDesk(folder: string): string {
  const file = join(folder, 'desk.py');
  const text = example('http', 'A worker', 'python')
    .replace(/def handle[^]*?\n\n/, () => HANDLER)
    .replace('"logs": handle(event)', '**handle(event)')
    .replace('"thumbnails", "keyPrefix": "upload/"', `"desk", "keyPrefix": "${TICKETS}"`)
    .replace('while not stopping', `print("${PYTHON_STARTED}", flush=True)\n$&`);
  writeFileSync(join(folder, 'mokka.py'), example('http', 'From Python', 'python'));
  writeFileSync(file, text);
  return file;
}
