/** Formats tables for people: lists of logs, and the members of a cluster. */
import { durationText } from '../../text/duration';
import { escapeControls } from '../../text/escapeControls';
import type { MemberStatus, ClusterMember, ClusterMembers, Pair } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { READY_BEHIND_ENTRIES } from '../../limits/http';
import {
  fitColumns,
  hostAndPort,
  levelWords,
  localTime,
  paint,
  wrap,
  type Style,
  renderProblem,
} from './render';
import type { ErasingMember } from '../../shared/contract';

/** The least terminal width, in columns, at which a log's time is shown. */
const TIME_COLUMNS_MIN = 60;

/** The result of `list` and `tail`. */
export interface LogList {
  readonly logs: readonly LogEntry[];
  /** The index after these logs, from which to list on. That log need not exist yet. */
  readonly next: number;
}

/** Formats logs, with one line for each. */
export function renderList({ logs, next }: LogList, style: Style): string {
  return logs.length > 0 ? renderLogs(logs, style) : `no log ${next} yet`;
}

/**
 * Formats logs, with one line for each: index, time, key and value. Lines that are too long are cut, and end
 * with "…".
 */
export function renderLogs(logs: readonly LogEntry[], style: Style): string {
  const width = String(Math.max(logs[0]?.index ?? 0, logs.at(-1)?.index ?? 0)).length;
  return logs
    .map(({ index, createdAt, log, kv, ttlMs, expired, erased }) => {
      if (erased) return renderRow({ index, createdAt, key: `[erased] ${log.key}`, value: '' }, width, style);
      const key =
        kv === undefined ? log.key : `[${kv}] ${expired === true ? '[expired] ' : ttlMark(ttlMs)}${log.key}`;
      return renderRow({ index, createdAt, key, value: log.value.value }, width, style);
    })
    .join('\n');
}

/**
 * Formats pairs, with one line for each: index, time, key and value. `lastIndex` sets the width of the index
 * column, so no pair may have a higher index.
 */
export function renderPairs(pairs: readonly Pair[], lastIndex: number, style: Style): string {
  const width = String(lastIndex).length;
  return pairs
    .map((pair) => renderRow({ ...pair, key: ttlMark(pair.ttlMs) + pair.key }, width, style))
    .join('\n');
}

function ttlMark(ttlMs: number | undefined): string {
  return ttlMs === undefined ? '' : `[ttl ${durationText(ttlMs)}] `;
}

function renderRow({ index, createdAt, key, value }: Pair, width: number, style: Style): string {
  const time = style.columns < TIME_COLUMNS_MIN ? '' : `  ${localTime(createdAt)}`;
  const start = `${String(index).padStart(width)}${time}`;
  // Only the part that may be shown is processed: a value may have a million characters.
  const part = value.slice(0, style.columns + 1);
  const text = escapeControls(`${key}  ${part}`);
  const shown = fitColumns(text, style.columns - start.length - 2);
  if (shown !== text || part.length < value.length) style.onShortened?.();
  return `${paint(start, 'dim', style)}  ${shown}`;
}

interface MemberRow {
  /** The texts of the row's columns. The last is the member's address. */
  readonly cells: readonly string[];
  readonly reachable: boolean;
  /** Why the member is not reachable, if known. */
  readonly reason?: string | undefined;
}

/** Formats the members, with one line for each. The cluster's level is below them if it is above 0. */
export function renderStatus(members: readonly MemberStatus[], style: Style, level = 0): string {
  const rows = members.map((member) => ({
    ...member,
    cells: [
      `node ${member.node}`,
      member.role,
      member.reachable ? 'reachable' : 'unreachable',
      describeBehind(member),
      describeClock(member),
      member.version ?? 'unknown',
      hostAndPort(member.address),
    ],
  }));
  const erasing = members.flatMap(({ node, erasing: state }) =>
    state === undefined ? [] : renderProblem(describeErasing({ node, state }), style),
  );
  const table = [renderRows(rows, style), ...erasing].join('\n');
  return level > 0 ? `${table}\n${wrap(`level ${levelWords(level)}`, style.columns)}` : table;
}

const WHY_ERASING: Readonly<Record<ErasingMember['state'], string>> = {
  working: 'it is at work',
  blocked: 'it is blocked, and its info says why',
  unreachable: 'it is unreachable, and goes on when it is back',
};

export function describeErasing({ node, state }: ErasingMember): string {
  return `node ${node} may still have erased values in its files: ${WHY_ERASING[state]}`;
}

/**
 * Formats rows in columns. If the address, or the reason why a member is unreachable, does not fit, it is in
 * the next line.
 */
function renderRows(rows: readonly MemberRow[], style: Style): string {
  const widths = (rows[0]?.cells ?? []).map((_, at) =>
    Math.max(...rows.map(({ cells }) => cells[at]?.length ?? 0)),
  );
  return rows
    .map(({ cells, reachable, reason = '' }) => {
      const padded = cells.map((cell, column) => escapeControls(cell.padEnd(widths[column] ?? 0)));
      const line = fitMember(padded, escapeControls(reason), style.columns);
      return paint(line, reachable ? 'green' : 'red', style);
    })
    .join('\n');
}

/**
 * Fits a member's row into the terminal. The reason why it is unreachable, and then the address, which is the
 * last cell, move below the row if necessary.
 */
function fitMember(cells: readonly string[], reason: string, columns: number): string {
  const line = cells.join('  ');
  const whole = `${line}  ${reason}`.trimEnd();
  if (whole.length <= columns) return whole;
  if (line.trimEnd().length <= columns) return `${line.trimEnd()}\n${wrap(reason, columns, '  ')}`;
  const below = [cells.at(-1)?.trimEnd(), reason].filter((part) => part !== '').join(': ');
  return `${fitColumns(cells.slice(0, -1).join('  ').trimEnd(), columns)}\n${wrap(below, columns, '  ')}`;
}

/** How many entries a member lacks, or that it lacks its pairs, in words. */
function describeBehind({ behind, loadsPairs }: Pick<MemberStatus, 'behind' | 'loadsPairs'>): string {
  if (loadsPairs === true && (behind ?? 0) < READY_BEHIND_ENTRIES) return 'loading pairs';
  if (behind === null) return 'lag unknown';
  return behind === 0 ? 'up to date' : `${behind} behind`;
}

function describeClock({ clockOffset }: MemberStatus): string {
  if (clockOffset === null) return 'clock unknown';
  return `clock ${clockOffset < 0 ? '' : '+'}${clockOffset} ms`;
}

/** Formats the members of a cluster, with one line for each, and what the change in progress waits for. */
export function renderMembers({ members, waitsFor }: ClusterMembers, style: Style): string {
  const rows = members.map((member) => ({
    reachable: member.reachable,
    cells: [
      `node ${member.node}`,
      describeRole(member),
      member.reachable ? 'reachable' : 'unreachable',
      describeBehind(member),
      member.version ?? 'unknown',
      hostAndPort(member.address),
    ],
  }));
  return `${renderRows(rows, style)}\n${wrap(escapeControls(progressOf(members, waitsFor)), style.columns)}`;
}

function progressOf(members: ClusterMembers['members'], waitsFor: string | null): string {
  if (waitsFor === null) return 'no change is under way';
  // Without a leader, `waitsFor` describes no change of members. It says that the list may be out of date.
  return members.some(({ leads }) => leads) ? `under way: ${waitsFor}` : waitsFor;
}

function describeRole({ role, replaces, leads }: ClusterMember): string {
  const words = [role, ...(replaces === null ? [] : [`for node ${replaces}`])].join(' ');
  return leads ? `${words}, leads` : words;
}
