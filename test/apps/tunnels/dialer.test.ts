import { expect, onTestFinished, test, vi } from 'vitest';
import { usualTicketPlaces } from '../../../src/apps/tunnels/configuration.ts';
import { Dialer } from '../../../src/apps/tunnels/dialer.ts';

test('the log names a lasting loss of the second route, and no false alarm', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const settings = { routes: [], profile: '1.2', ticketPlaces: usualTicketPlaces, whenRefused: '' };
  const dialer = new Dialer(settings, undefined, (line) => lines.push(line));
  const observe = (state: string, forMs: number) => {
    dialer.observed('tunnel-redundancy', { state, routes: state === 'on' ? ['a', 'b'] : [] });
    vi.advanceTimersByTime(forMs);
  };

  observe('on', 100);
  observe('noSecondRoute', 100);
  observe('on', 10_000);
  observe('noSecondRoute', 10_000);
  observe('lowBattery', 0);
  expect(lines).toEqual([
    'The session sends on a and b at once.',
    expect.stringContaining('no second route answers'),
    expect.stringContaining('the battery is below'),
  ]);
});
