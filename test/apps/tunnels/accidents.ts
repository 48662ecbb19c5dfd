/** The commands of apps/tunnels, for test/end-to-end/accidents. */
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: ['fingerprint', 'lint-transport', 'tunnel status', 'tunnel classify'],
  delegates: { 'tunnel serve': 'peer start', 'tunnel connect': 'peer start' },
  writers: [
    { line: 'tunnel init --target 8000', usedBy: 'tunnel add-client bob', isOnce: true },
    {
      line: 'tunnel add-client bob',
      after: ['tunnel init --target 8000'],
      updates: /server\/tunnel\.yaml$/u,
      isOnce: true,
    },
  ],
};
