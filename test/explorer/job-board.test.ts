import { expect, it } from 'vitest';
import { JobBoard } from '../../src/explorer/job-board.ts';

it('what still waits when the explorer ends never begins', async () => {
  const board = new JobBoard();
  const title = { scenario: 'ring', seed: 1, world: 'sim', branchOf: null } as const;
  const begun: string[] = [];
  const ended = Promise.withResolvers<void>();
  board.start(
    title,
    (signal) =>
      new Promise((done) => {
        begun.push('first');
        signal.addEventListener('abort', () => {
          done({ run: null, verdict: 'interrupted' });
          setImmediate(ended.resolve); // By then the next one would have begun.
        });
      }),
  );
  board.start(title, async () => {
    begun.push('second');
    return { run: null, verdict: 'pass' };
  });
  board.close();
  await ended.promise;
  expect(begun).toEqual(['first']);
  expect(board.list().map(({ state }) => state)).toEqual(['refused', 'ended']);
});
