/** With default time-outs, every site counts at 100 kbit/s and at 600 ms, and a dead one is still noticed. */
import { expect, test } from 'vitest';
import { sampled } from '../../support/sampled.ts';
import { testSeed } from '../../support/seed.ts';
import { dataOf, lines, runWay, ways } from './ways.ts';

const keysOf = <Table extends object>(table: Table) => Object.keys(table) as (keyof Table)[];

const lineNames = keysOf(lines);
const withoutCarrier = keysOf(ways).flatMap((way) => lineNames.map((line) => [way, line, 'none'] as const));

/** Every way has met every line above, so here the ways take the lines in turn. The seed says which comes first. */
const overTunnels = keysOf(ways).map(
  (way, index) => [way, lineNames[(index + testSeed) % lineNames.length]!, 'tunnels'] as const,
);

/** The aggregators share one line here, so its time-outs must allow for the workers of all. */
const onOneLine = ['rounds with a committee', 'an unknown slow line', 'tunnels'] as const;

test.for([...withoutCarrier, onOneLine, ...sampled(overTunnels, 4)])(
  'every site counts: %s, on %s, carrier %s',
  async ([way, line, carrier]) => {
    const { count, whole } = ways[way];
    expect(count(await runWay(way, carrier, lines[line]))).toEqual(whole);
  },
);

test.for(['rounds without sites', 'swarm', 'gossip'] as const)(
  '%s: without assumeSlow, sites miss rounds',
  async (way) => {
    const link = { from: { [ways[way].network.sites]: '3..3' }, to: 'all', bandwidth: '30kbit/s' };
    const faults = [{ id: 'line', at: '0s', link }];
    const { count, whole } = ways[way];
    expect(count(await runWay(way, 'none', { faults, network: { assumeSlow: true } }))).toEqual(whole);
    expect(count(await runWay(way, 'none', { faults, network: { assumeSlow: false } }))).not.toEqual(whole);
  },
);

// Each bound is below the grace, so only the silence can end the wait in time.
test.for([
  ['rounds', 'round-opened', 'round-closed', 'none', 30],
  ['rounds', 'round-opened', 'round-closed', 'tunnels', 45],
  ['swarm', 'swarm-trained', 'swarm-stepped', 'none', 45],
  ['swarm', 'swarm-trained', 'swarm-stepped', 'tunnels', 90],
  ['gossip', 'round-opened', 'round-finished', 'none', 45],
] as const)(
  '%s: a site dies at %s, and %s follows (carrier %s) within %i s',
  async ([way, during, kind, carrier, seconds]) => {
    const kill = { id: `${ways[way].network.sites}-03` };
    const faults = [{ id: 'death', at: { observe: during }, kill }];
    const observations = await runWay(way, carrier, { faults });
    const inTime = observations.filter(({ at }) => at < seconds * 1_000_000);
    expect(dataOf(inTime, kind).map(({ round }) => round)).toContain(2);
  },
);
