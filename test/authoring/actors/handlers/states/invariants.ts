/** Properties about the roles of counters.ts, which do not list them. */
import { always, eventually } from 'orrery';
import { backup, primary } from './counters.ts';

export const behind = always('no backup is ahead', {
  roles: { primaries: primary, backups: backup },
  states: ({ primaries, backups }) =>
    primaries.every((one) => backups.every(({ state }) => state.count <= one.state.count)),
});

export const copied = eventually('all have the eighth count', {
  roles: { backups: backup },
  states: ({ backups }) => backups.every(({ state }) => state.seen.has(8)),
});
