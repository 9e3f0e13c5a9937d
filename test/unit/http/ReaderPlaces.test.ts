import type { HttpExchange } from '../../../src/http/answers/HttpExchange';
import { ReaderPlaces } from '../../../src/http/ReaderPlaces';

function reader() {
  const socket = { readable: true, destroy: jest.fn() };
  const holdUntilClosed = jest.fn<undefined, [() => void]>();
  const close = () => {
    socket.readable = false;
    holdUntilClosed.mock.lastCall?.[0]();
  };
  return { socket, close, exchange: { incoming: { socket }, holdUntilClosed } as unknown as HttpExchange };
}

test('a new reader gets the slot of a half-closed one, also after an earlier reader has left', () => {
  let holder: object | null = null;
  const places = new ReaderPlaces({
    takePlace: () => {
      if (holder !== null) throw new Error('busy');
      const place = (holder = {});
      return () => {
        if (holder === place) holder = null;
      };
    },
  });
  const [gone, halfClosed, next] = [reader(), reader(), reader()];
  places.take(gone.exchange);
  gone.close();
  places.take(halfClosed.exchange);
  halfClosed.socket.readable = false;
  places.take(next.exchange);
  expect(halfClosed.socket.destroy).toHaveBeenCalledTimes(1);
});
