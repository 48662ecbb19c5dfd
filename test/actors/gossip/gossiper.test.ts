import { describe, expect, it } from 'vitest';
import { gossiper } from '../../../src/actors/gossip/gossiper.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { gossipMessages } from '../../../src/protocols/gossip/messages.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { SteppedActor } from '../../support/actors/stepped-actor.ts';
import { configurationWith, emptyDisk } from '../learning/configurations.ts';

function started(self: string, section: Readonly<Record<string, unknown>> = {}, life = 0): SteppedActor {
  const known = { gossiper: Array.from({ length: 9 }, (_, index) => makeNodeId('gossiper', index)) };
  return new SteppedActor(gossiper, self, { ...configurationWith({ gossip: section }), known }, life).tell(emptyDisk);
}

const passed = (number: number, hopsLeft = 3) => ({
  kind: 'RumourPassed',
  teller: 'gossiper-00',
  number,
  hopsLeft,
  text: `rumour ${number}`,
});
const compared = (count: number, back = false) => ({
  kind: 'HeardCompared',
  heard: count === 0 ? [] : [{ teller: 'gossiper-00', count }],
  back,
});

describe('a gossiper', () => {
  it('tells as many rumours as it has, to as many neighbours as the fan-out says', () => {
    const teller = started('gossiper-00', { rumours: 2, fanOut: 3, ttl: 5, size: '20 B' }).fire('tellEvery');
    expect(teller.sent).toHaveLength(3);
    expect(new Set(teller.sent.map(({ to }) => to)).size).toBe(3);
    expect(teller.sent[0]!.message).toEqual({ ...passed(1, 4), text: 'gossiper-00 tells of' });
    expect(gossipMessages[0]!.accepts(teller.sent[0]!.message)).toBe(true);
    expect(teller.fire('tellEvery').isIn('silent')).toBe(true);
    expect(teller.sent[0]!.message).toMatchObject({ number: 2 });
  });

  it.each([
    ['that is not among the tellers', 'gossiper-01', 0],
    ['in a later life', 'gossiper-00', 1],
  ])('%s tells none', (_, self, life) => expect(started(self, {}, life).isIn('silent')).toBe(true));

  it('passes a new rumour on once, and none after its last hop', () => {
    const listener = started('gossiper-05').hear('gossiper-00', passed(1));
    expect(listener.recorded).toEqual(['rumour-heard']);
    expect(listener.sent.map(({ message }) => message)).toEqual(Array.from({ length: 4 }, () => passed(1, 2)));
    expect(listener.hear('gossiper-02', passed(1)).commands).toEqual([]);
    expect(listener.hear('gossiper-02', passed(2, 0)).recorded).toEqual(['rumour-heard']);
    expect(listener.sent).toEqual([]);
  });

  it('leaves a rumour that comes too early, and asks for what is missing', () => {
    const listener = started('gossiper-05').hear('gossiper-00', passed(2));
    expect(listener.recorded).toEqual([]);
    expect(listener.sent).toEqual([{ to: 'gossiper-00', message: compared(0, true) }]);
    const missed = { kind: 'RumoursRepeated', teller: 'gossiper-00', first: 1, texts: ['rumour 1', 'rumour 2'] };
    expect(listener.hear('gossiper-00', missed).recorded).toEqual(['rumour-heard', 'rumour-heard']);
    expect(listener.hear('gossiper-00', missed).commands).toEqual([]);
    expect(listener.hear('gossiper-00', { ...missed, first: 4 }).commands).toEqual([]);
  });

  it('answers a comparison with what the other lacks, or with one of its own, which is not answered again', () => {
    const listener = started('gossiper-05').hear('gossiper-00', passed(1));
    const repeated = { kind: 'RumoursRepeated', teller: 'gossiper-00', first: 1, texts: ['rumour 1'] };
    expect(listener.hear('gossiper-07', compared(0)).sent).toEqual([{ to: 'gossiper-07', message: repeated }]);
    expect(listener.hear('gossiper-07', compared(1)).sent).toEqual([]);
    expect(listener.hear('gossiper-07', compared(2)).sent).toEqual([{ to: 'gossiper-07', message: compared(1, true) }]);
    expect(listener.hear('gossiper-07', compared(2, true)).sent).toEqual([]);
  });
});

describe('a network of gossipers', () => {
  const story = {
    name: 'village',
    nodes: { gossiper: 60 },
    gossip: { tellers: 2, rumours: 5, tellEvery: '500ms' },
    network: { profile: 'wan', loss: '20%', duplicate: '10%', reorder: '10%' },
    limits: { virtualTime: '15s' },
    expect: [
      { sometimes: 'a rumour was heard from another' },
      { eventually: 'every rumour reaches every living node' },
    ],
  };
  const by = (way: string, { observations }: ScenarioRun) =>
    observations.filter(({ data }) => data['by'] === way).length;

  it.each([1, 2, 3, 4, 5])('hears everything over bad links, with seed %i', async (seed) => {
    const run = await runScenario(story, { seed, records: ['rumour-heard'] });
    expect(run.findings).toEqual([]);
    expect(run.observations).toHaveLength(2 * 5 * 60);
    expect(by('passing', run)).toBeGreaterThan(by('comparing', run));
  });

  it('hears everything by comparing alone', async () => {
    const run = await runScenario(story, {
      set: { 'gossip.fanOut': 'off', 'gossip.compareEvery': '300ms' },
      records: ['rumour-heard'],
    });
    expect(run.findings).toEqual([]);
    expect(by('passing', run)).toBe(0);
  });

  it('does not hear everything by passing on alone, and says who missed what', async () => {
    const run = await runScenario(story, {
      set: { 'gossip.compareEvery': 'off', 'gossip.fanOut': 2, 'gossip.ttl': 3 },
    });
    expect(run.verdict).toBe('stalled');
    expect(run.findings[0]!.message).toMatch(/living nodes have not heard rumour \d of gossiper-0[01]$/u);
  });
});
