import {
  UNDECRYPTED_RATIO_MAX,
  UNDECRYPTED_BYTES_MAX,
  PlaintextWatch,
} from '../../../src/transport/TlsConnection';

let raw: { bytesRead: number };
let tls: { bytesRead: number } | null;
let watch: PlaintextWatch;

beforeEach(() => {
  raw = { bytesRead: 0 };
  tls = { bytesRead: 0 };
  watch = new PlaintextWatch(raw, () => tls);
});

/** So many bytes come in, and so many out of TLS; then it looks. */
function comes(inBytes: number, outBytes: number): boolean {
  raw.bytesRead += inBytes;
  if (tls !== null) tls.bytesRead += outBytes;
  return watch.check();
}

test('PlaintextWatch allows undecrypted bytes up to the limit, and not one more', () => {
  expect(comes(UNDECRYPTED_BYTES_MAX, 0)).toBe(true);
  expect(comes(1, 0)).toBe(false);
});

test('PlaintextWatch counts bytes before the handshake has ended', () => {
  tls = null;
  expect(comes(UNDECRYPTED_BYTES_MAX + 1, 0)).toBe(false);
});

test('PlaintextWatch adds up undecrypted bytes across checks', () => {
  let checks = 0;
  while (comes(1000, 0)) checks++;
  expect(checks).toBe(Math.floor(UNDECRYPTED_BYTES_MAX / 1000));
});

test('PlaintextWatch never fails a connection whose bytes are decrypted', () => {
  for (let check = 0; check < 1000; check++)
    expect(comes(UNDECRYPTED_RATIO_MAX * 1_000_000, 1_000_000)).toBe(true);
});

test('PlaintextWatch gives no credit for earlier plaintext', () => {
  comes(1_000_000_000, 1_000_000_000);
  expect(comes(UNDECRYPTED_BYTES_MAX, 0)).toBe(true);
  expect(comes(1, 0)).toBe(false);
});

test('PlaintextWatch subtracts bytes that are decrypted late', () => {
  comes(UNDECRYPTED_BYTES_MAX, 0);
  comes(0, UNDECRYPTED_BYTES_MAX);
  expect(comes(UNDECRYPTED_BYTES_MAX, 0)).toBe(true);
});
