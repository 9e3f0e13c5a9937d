import { reportedError } from '../../../src/client/answers/answers';
import { hasFeature, lacksFeature } from '../../../src/client/answers/nodeFeatures';

test.each([
  [['ttlMs'], 'any other words', true],
  [['color'], 'Unrecognized key: "ttlMs"', false],
  [undefined, 'Unrecognized keys: "kv", "ttlMs"', true],
  [undefined, 'Unrecognized key: "color"; ttlMs must be a number', false],
])(
  'a refusal with the unknownFields %j and "%s" shows a node without TTLs: %p',
  (unknownFields, detail, lacks) => {
    expect(
      lacksFeature(reportedError({ code: 'BAD_ARGUMENT', detail, unknownFields }, 'detail'), 'ttl'),
    ).toBe(lacks);
  },
);

test('a node has a feature from its release on, also with two digits in its version', () => {
  const versions = [undefined, null, '0.5.10', '0.6.0', '0.10.0', '1.0.0'];
  expect(versions.filter((version) => hasFeature(version, 'ttl'))).toEqual(['0.6.0', '0.10.0', '1.0.0']);
});
