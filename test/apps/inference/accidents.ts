/** The commands of apps/inference, for test/end-to-end/accidents. */
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: ['receipts'],
  delegates: { infer: 'data fetch', serve: 'data fetch' },
  writers: [{ line: 'manifest tiny', replaces: /./u }],
};
