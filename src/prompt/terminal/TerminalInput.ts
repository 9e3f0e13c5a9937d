import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { Deque } from '../../collections/Deque';
import { INPUT_WAITING_LENGTH_MAX } from '../../limits/prompt';

/**
 * A chunk of input with this many bytes begins a paste that the terminal has not marked. Nobody types so
 * fast, and systems split a paste into larger chunks.
 */
const PASTE_CHUNK_BYTES_MIN = 512;

/** A line end that comes within this many ms after other input was not typed. It begins such a paste too. */
const PASTE_GAP_MS = 10;

/** A paste ends at a pause of this many ms, which a person hardly notices. */
export const PASTE_PAUSE_MS = 50;

/** Before its end mark, a paste stalls at a pause of this many ms, since that mark may be lost. */
export const PASTE_BRACKETED_PAUSE_MS = 1000;

/** How long the prompt waits for the rest of a key's escape sequence, ms: as long as readline does. */
const ESCAPE_PAUSE_MS = 500;

/** Typed or pasted text. Its line ends are LF, and enter nothing. */
export interface TextInput {
  readonly text: string;
  readonly isPasted: boolean;
}

/** A text, or a key's control character or escape sequence. */
export type Input = TextInput | { readonly key: string };

interface Listeners {
  /** Called when there may be input to take, and at the end of the input. */
  readonly onInput: () => void;
  /** Called at Ctrl-C. `hasDropped`: whether input was waiting, which is now dropped. */
  readonly onInterrupt: (hasDropped: boolean) => void;
  /** Called when a marked paste pauses before its end. */
  readonly onStall: () => void;
}

const ESC = '\x1b';
const CTRL_C = '\x03';
const PASTE_START = `${ESC}[200~`;
const PASTE_END = `${ESC}[201~`;
/** How both marks begin. No key sends only this, so its rest is awaited for any time. */
const MARK_BEGINNING = `${ESC}[2`;

/** The part of a key's sequence between ESC and the last character. */
const SEQUENCE_MIDDLE = String.raw`\[\[?[\d;]{0,32}|O\d?`;
const SEQUENCE = `${ESC}(?:${ESC}?(?:${SEQUENCE_MIDDLE})[ -~]|[^${ESC}${CTRL_C}[O])`;
const CONTROL = String.raw`[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]`;
/** Splits input into texts and keys. The marks of a paste come first, so no ESC before them can hide them. */
const KEY = new RegExp(String.raw`(${ESC}(?=${ESC}\[20[01]~)|${SEQUENCE}|${CONTROL})`, 'u');
const UNFINISHED_SEQUENCE = new RegExp(`${ESC}(?:${SEQUENCE_MIDDLE})?$`);
/** NUL, the bell, and the codes of coloured output. They edit nothing, so they must not split a paste. */
const IGNORED = new RegExp(String.raw`^(?:[\x00\x07]|${ESC}\[[\d;]*[mK])$`);

/**
 * Reads a terminal, and splits its input into keys and texts. Most terminals mark the start and end of a
 * paste ("bracketed paste"). With the others, it begins with a large chunk, or with a line end that other
 * input is close to. Each paste ends at a pause after its end mark, since its text may contain that mark.
 *
 * A paste of several lines becomes one text, whatever controls it has. So no part of it acts as a key.
 *
 * Ctrl-C does not wait behind other input. It drops all input that has not been taken, and the rest of a
 * paste.
 */
export class TerminalInput {
  private readonly decoder = new StringDecoder('utf8');
  private readonly onData = (chunk: Buffer): void => this.read(chunk);
  private waiting = new Deque<Input>();
  private waitingLength = 0;
  /** The parts of the paste that is arriving, and their length. */
  private parts: Input[] = [];
  private partsLength = 0;
  /** Whether the start of that paste was passed on already, or dropped by Ctrl-C. */
  private start: 'held' | 'passed' | 'dropped' = 'held';
  /** The beginning of an escape sequence at the end of the last chunk. */
  private unfinished = '';
  private endedWithCr = false;
  private lastChunkAt = -Infinity;
  /** The paste that is arriving. A bracketed one is 'stalled' in a pause, and 'plain' after its end mark. */
  private paste: 'none' | 'plain' | 'bracketed' | 'stalled' = 'none';
  private pauseTimer: NodeJS.Timeout | undefined;
  private state: 'open' | 'ended' | 'closed' = 'open';

  constructor(
    private readonly stream: Readable,
    private readonly listeners: Listeners,
  ) {
    stream.on('data', this.onData);
    // An error means that the terminal has disappeared.
    stream.on('end', () => this.end()).on('error', () => this.end());
    stream.resume();
  }

  /** Whether {@link take} would return input. */
  get hasInput(): boolean {
    return this.waiting.length > 0;
  }

  /** Whether the input has ended, and all of it is taken. */
  get hasEnded(): boolean {
    return this.state === 'ended' && !this.hasInput;
  }

  /** Removes and returns the oldest input. */
  take(): Input | undefined {
    const input = this.waiting.shift();
    if (input !== undefined) this.count(-textOf(input).length);
    return input;
  }

  /** Stops reading for good. */
  close(): void {
    this.state = 'closed';
    clearTimeout(this.pauseTimer);
    this.stream.off('data', this.onData).pause();
  }

  private read(chunk: Buffer): void {
    const decoded = this.decode(chunk);
    if (this.paste === 'stalled') this.endStall(decoded);
    const all = this.unfinished + decoded;
    this.unfinished = UNFINISHED_SEQUENCE.exec(all)?.[0] ?? '';
    const isAlone = all.length === 1 && performance.now() - this.lastChunkAt >= PASTE_GAP_MS;
    this.lastChunkAt = performance.now();
    const isPasted = chunk.length >= PASTE_CHUNK_BYTES_MIN || (all.includes('\n') && !isAlone);
    if (this.paste === 'none' && isPasted) this.paste = 'plain';
    if (this.paste === 'none' && (all === '\n' || all === '\t')) this.add({ key: all });
    else this.split(all.slice(0, all.length - this.unfinished.length));
    if (this.partsLength >= INPUT_WAITING_LENGTH_MAX) {
      this.start = 'passed';
      this.passPaste();
    }
    this.awaitPause();
    this.listeners.onInput();
  }

  /** Decodes a chunk, and turns CR and CRLF into LF. */
  private decode(chunk: Buffer): string {
    const text = this.decoder.write(chunk);
    const start = this.endedWithCr && text.startsWith('\n') ? 1 : 0;
    this.endedWithCr = text.endsWith('\r');
    return text.slice(start).replace(/\r\n?/g, '\n');
  }

  /** The end mark may be lost, so Enter and Ctrl-C end a stalled paste. Other input continues it. */
  private endStall(next: string): void {
    const isEnded = next === '\n' || next.startsWith(CTRL_C);
    this.paste = isEnded ? 'plain' : 'bracketed';
    if (isEnded) this.unfinished = '';
  }

  private split(input: string): void {
    for (const [at, part] of input.split(KEY).entries()) {
      const isText = at % 2 === 0 || this.paste === 'bracketed';
      if (part === PASTE_START) this.paste = 'bracketed';
      else if (part === PASTE_END) this.paste = 'plain';
      else if (part === '' || this.start === 'dropped') continue;
      else if (part === CTRL_C) this.interrupt();
      else if (isText) this.receive({ text: part, isPasted: this.paste !== 'none' });
      else if (!IGNORED.test(part)) this.receive({ key: part });
    }
  }

  private receive(input: Input): void {
    if (this.paste === 'none') {
      this.add(input);
      return;
    }
    const last = this.parts.at(-1);
    if (last !== undefined && 'text' in last && 'text' in input)
      this.parts[this.parts.length - 1] = { ...last, text: last.text + input.text };
    else this.parts.push(input);
    this.partsLength += textOf(input).length;
  }

  /** Passes the parts of a paste on. A single line may be fast typing, so its keys and its Enter count. */
  private passPaste(): void {
    const { parts } = this;
    this.parts = [];
    this.partsLength = 0;
    const text = parts.map(textOf).join('');
    const lineEnd = text.indexOf('\n');
    if (this.start === 'passed' || (lineEnd !== -1 && lineEnd < text.length - 1)) {
      this.add({ text, isPasted: true });
      return;
    }
    for (const part of parts)
      this.add('text' in part ? { ...part, text: part.text.replace('\n', '') } : part);
    if (lineEnd !== -1) this.add({ key: '\n' });
  }

  private interrupt(): void {
    // Keys that were typed just before Ctrl-C can be in its chunk.
    if (this.paste === 'none') this.listeners.onInput();
    else this.start = 'dropped';
    const hasDropped = this.hasInput || this.partsLength > 0 || this.paste === 'bracketed';
    this.parts = [];
    this.partsLength = 0;
    this.waiting = new Deque();
    this.count(-this.waitingLength);
    if (this.state === 'open') this.listeners.onInterrupt(hasDropped);
  }

  /** Calls `onPause`, unless another chunk arrives in time. */
  private awaitPause(): void {
    clearTimeout(this.pauseTimer);
    this.pauseTimer = undefined;
    const ms = this.pauseMs();
    if (ms === null) return;
    const endIfSilent = (): void => {
      if (this.pauseTimer === timer && !this.stream.isPaused()) this.onPause();
    };
    // If this process was busy, the next chunk may be waiting. It is read before the immediate runs.
    const timer = setTimeout(() => setImmediate(endIfSilent), ms).unref();
    this.pauseTimer = timer;
  }

  private onPause(): void {
    if (this.paste === 'bracketed' && this.start !== 'dropped') {
      this.paste = 'stalled';
      this.listeners.onStall();
      return;
    }
    this.passPaste();
    this.start = 'held';
    if (this.unfinished !== '' && !this.unfinished.startsWith(MARK_BEGINNING)) {
      this.add({ key: ESC });
      this.unfinished = '';
    }
    this.paste = 'none';
    this.listeners.onInput();
  }

  private pauseMs(): number | null {
    if (this.paste === 'stalled') return null;
    if (this.paste === 'bracketed') return PASTE_BRACKETED_PAUSE_MS;
    if (this.unfinished !== '') return ESCAPE_PAUSE_MS;
    return this.paste === 'plain' ? PASTE_PAUSE_MS : null;
  }

  private add(input: Input): void {
    const { length } = textOf(input);
    if (length === 0) return;
    this.waiting.push(input);
    this.count(length);
  }

  /** Counts waiting characters. The terminal is not read while there are too many. */
  private count(change: number): void {
    this.waitingLength += change;
    if (this.waitingLength >= INPUT_WAITING_LENGTH_MAX) this.stream.pause();
    else if (this.state === 'open' && this.stream.isPaused()) {
      this.stream.resume();
      this.awaitPause();
    }
  }

  private end(): void {
    if (this.state !== 'open') return;
    this.state = 'ended';
    this.passPaste();
    this.listeners.onInput();
  }
}

function textOf(input: Input): string {
  return 'key' in input ? input.key : input.text;
}
