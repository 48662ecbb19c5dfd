/** Processor time of a simulated event of chat against one of gossip. The two take turns in one process. */
import type { Figure } from './figure.ts';
import { inputCounts, scenarioRun, type RepeatableRun } from './scenario-runs.ts';
import { spreadOf } from './spread.ts';

const chatFile = new URL('./scenarios/chat.yaml', import.meta.url);

async function microsPerEvent(run: RepeatableRun): Promise<number> {
  const before = process.cpuUsage();
  const { events } = await run();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / events;
}

/**
 * An event is an input of an actor, as everywhere. The last figure charges the vault's answers to the events that
 * caused them.
 */
export async function chatFigures(repeat: number): Promise<readonly Figure[]> {
  const [chat, gossip] = [
    await scenarioRun(chatFile, []),
    await scenarioRun(new URL('./scenarios/gossip-1000.yaml', import.meta.url), []),
  ];
  // These two runs also warm the compiler up.
  const counts = await inputCounts(chatFile);
  await gossip();
  const answers = (counts.get('vaultDone') ?? 0) + (counts.get('vaultRefused') ?? 0);
  const otherShare = 1 - answers / [...counts.values()].reduce((sum, count) => sum + count);
  const pairs: (readonly [number, number])[] = [];
  while (pairs.length < repeat) pairs.push([await microsPerEvent(chat), await microsPerEvent(gossip)]);
  const figure = (what: string, unit: string, of: (own: number, other: number) => number): Figure => ({
    name: 'chat',
    what,
    unit,
    digits: 2,
    spread: spreadOf(pairs.map((pair) => of(...pair))),
  });
  return [
    figure('an event of chat', 'µs', (own) => own),
    figure('an event of gossip', 'µs', (_, other) => other),
    figure('chat against gossip', '×', (own, other) => own / other),
    figure('the same, not counting vault answers as events', '×', (own, other) => own / otherShare / other),
  ];
}
