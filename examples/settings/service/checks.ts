/** Expectations of what audit.mjs prints. */
import { always } from 'orrery';

export const numbered = always('only notes with a number are audited', {
  on: { audited: ({ note }: { note: string }) => /^\d+$/u.test(note) },
});
