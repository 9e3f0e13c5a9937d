import type { ClusterMember, ClusterMembers } from '../../api';
import { escapeControls } from '../../text/escapeControls';
import { hostAndPort, wrap, type Style } from '../render/render';
import { describeBehind, renderRows } from '../render/renderTables';

/** Formats the members of a cluster, with one line for each, and what the change under way waits for. */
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
  // Without a leader this is no change, but says that the list may be old.
  return members.some(({ leads }) => leads) ? `under way: ${waitsFor}` : waitsFor;
}

function describeRole({ role, replaces, leads }: ClusterMember): string {
  const words = [role, ...(replaces === null ? [] : [`for node ${replaces}`])].join(' ');
  return leads ? `${words}, leads` : words;
}
