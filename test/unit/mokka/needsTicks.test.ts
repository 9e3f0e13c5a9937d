import { LoneNode } from './LoneNode';

test('a node needs ticks only while its log or a request waits for them', async () => {
  const node = new LoneNode();
  Object.defineProperty(node, 'knownIdentity', { value: '1d'.repeat(16) });
  expect(node['needsTicks']).toBe(false);
  jest.spyOn(node['replicatedLog'], 'needsTicks', 'get').mockReturnValueOnce(true);
  expect(node['needsTicks']).toBe(true);
  const parts: { idle: boolean }[] = [
    node.logApi,
    node['reads'],
    node['trims'],
    node['renewalRequests'],
    node['memberRequests'],
  ];
  for (const part of parts) {
    jest.spyOn(part, 'idle', 'get').mockReturnValueOnce(false);
    expect(node['needsTicks']).toBe(true);
  }
  await node.disconnect();
});
