/** Operations of a peer's owner while its actor restarts. */
import { expect, test } from 'vitest';
import { ActorCalls, type PeerIncarnation } from '../../../src/apps/peers/actor-calls.ts';
import { Supervisor } from '../../../src/live/service/supervisor/supervisor.ts';

test('an operation ends with its signal, before and behind a restart', async () => {
  const calls = new ActorCalls(new Supervisor<PeerIncarnation>({ begin: () => new Promise(() => {}) }));
  const [first, second] = [new AbortController(), new AbortController()];
  const before = calls.operate('status', {}, [], first.signal);
  calls.restartWhenAnswered();
  const behind = calls.operate('status', {}, [], second.signal);

  second.abort();
  await expect(behind).rejects.toThrow('did not answer in time');
  first.abort();
  await expect(before).rejects.toThrow('did not answer in time');
});
