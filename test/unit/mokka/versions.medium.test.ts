import { encodeLogMessage } from '../../../src/mokka/messages/codec';
import { PROTOCOL_VERSION } from '../../../src/transport/hello';
import { LoneNode } from './LoneNode';

/** A node speaks with each peer the protocol version of the link between them. */

class LinkedNode extends LoneNode {
  /** The version of its links; null: there are none. */
  version: number | null = null;

  protected override protocolVersionOf(): number | null {
    return this.version;
  }
}

const needed = { type: 'needed', term: 0, index: 1 } as const;

let node: LinkedNode;
let address: string;
let peer: string;

beforeEach(() => {
  node = new LinkedNode(2);
  [, address = ''] = node.memberAddresses;
  node.nodeApi.join(address);
  [peer = ''] = node.nodes.keys();
});
afterEach(() => node.disconnect());

test('a message that the version of the link does not know is the fault of its sender', () => {
  const faults: string[] = [];
  node.on('error', ({ message }) => faults.push(message));
  const packet = encodeLogMessage(needed, 8);
  node.emit('data', packet, peer);
  expect(faults).toEqual([]);
  node['receivedVersion'] = 7;
  node.emit('data', packet, peer);
  expect(faults).toEqual(['a log message of no known type']);
});

test.each([
  [7, []],
  [8, [encodeLogMessage(needed, 8)]],
  [null, [encodeLogMessage(needed, PROTOCOL_VERSION)]],
])(
  'a message of version 8 is dropped only on a link of an earlier version (the link’s version: %s)',
  (version, packets) => {
    const write = jest.spyOn(node, 'write');
    node.version = version;
    node['outbox'].send(peer, needed);
    expect(write.mock.calls).toEqual(packets.map((packet) => [node.nodes.get(peer)?.address, packet]));
  },
);

test('an answer is lost to a peer that has gone back to an earlier release since it asked', () => {
  const write = jest.spyOn(node, 'write');
  node.version = 7;
  node['outbox'].send(peer, { type: 'membersChanged', id: 1, version: 2, refusal: null });
  expect(write).not.toHaveBeenCalled();
});

test.each([
  [7, false],
  [8, true],
])('a peer whose link has version %i supports a message of version 8: %s', (version, supports) => {
  node.version = version;
  expect(node['outbox'].supports(peer, needed.type)).toBe(supports);
});
