/** How long a command may repeat failures to complete their stories. Without that, pages show their sketches. */

const usualLimitMs = 30_000;
/** A hunt may add this part of its own time, and always enough to load and repeat a small run. */
const huntBudget = { part: 0.05, limitMsMin: 10_000 };

/** A time for stories. One that is given in ORRERY_STORY_SECONDS replaces all other limits. */
export type StoryTime = { readonly limitMs: number; readonly isGiven: boolean };

/** The time for the story of a run, or for all stories of a hunt that took `huntSeconds`. */
export function allowStoryTime(huntSeconds = Infinity): StoryTime {
  const text = process.env['ORRERY_STORY_SECONDS'] ?? '';
  if (/^\d{1,6}$/u.test(text)) return { limitMs: Number(text) * 1_000, isGiven: true };
  if (text !== '') process.stderr.write('warning: ORRERY_STORY_SECONDS is ignored: give whole seconds, such as 60.\n');

  const limitMs = Math.max(huntBudget.limitMsMin, huntBudget.part * huntSeconds * 1_000);
  return { limitMs: Math.min(usualLimitMs, limitMs), isGiven: false };
}
