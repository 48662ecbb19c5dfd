/** A machine whose clock is wrong is told apart from one whose peer has a wrong one. */
import { expect, it } from 'vitest';
import { ClockWatch } from '../../../../src/live/service/monitoring/clock-watch.ts';

it('complains once, when most peers agree that it is off', () => {
  const said: string[] = [];
  const watch = new ClockWatch({ say: (level, message) => void said.push(`${level} ${message}`) });
  watch.compared('worker-00', 40);
  watch.compared('worker-01', 3_600_000);
  watch.compared('worker-02', -30);
  expect([said, watch.aheadMs]).toEqual([[], 40]);
  watch.compared('worker-00', 3_600_000);
  watch.compared('worker-02', 3_600_000);
  const advice = 'set it by NTP, or times in logs cannot be compared';
  expect(said).toEqual([`warn the clock of this machine is 3600.0 s behind that of most of 3 peers: ${advice}`]);
  for (const peer of ['worker-00', 'worker-01']) watch.compared(peer, 0);
  expect(said.at(-1)).toBe('info the clock of this machine agrees with those of its peers');
});
