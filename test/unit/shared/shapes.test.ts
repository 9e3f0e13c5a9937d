import { objectOf, optional, whole } from '../../../src/shared/shapes';

test.each([[null], [[]], [{ index: null }], [{ index: 1.5 }]])(
  '%j is no object with an optional whole number',
  (value) => {
    expect(objectOf<{ index?: number }>({ index: optional(whole) })(value)).toBe(false);
  },
);
