/** `strftime_now` in chat templates. The expected texts are those of Python's `datetime.strftime`. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { localNow } from '../../../src/apps/inference/local-now.ts';
import { renderChat } from '../../../src/ml/language/chat-template.ts';

const template = "{{ strftime_now('%d %b %Y|%A %B %-d|%j %U %W %u %w|%r|%c|%x %F %%d') }}";

it('formats the local time, and in a scenario a fixed one', () => {
  vi.setSystemTime(new Date(2023, 2, 5, 12, 7, 9));
  onTestFinished(() => void vi.useRealTimers());
  expect(renderChat(template, [], {}, localNow())).toBe(
    '05 Mar 2023|Sunday March 5|064 10 09 7 0|12:07:09 PM|Sun Mar  5 12:07:09 2023|03/05/23 2023-03-05 %d',
  );
  expect(renderChat(template, [], {})).toBe(
    '26 Jul 2024|Friday July 26|208 29 30 5 5|12:00:00 AM|Fri Jul 26 00:00:00 2024|07/26/24 2024-07-26 %d',
  );
});

it('names a directive that it lacks', () => {
  expect(() => renderChat("{{ strftime_now('%Q') }}", [], {})).toThrow('strftime_now with %Q');
});
