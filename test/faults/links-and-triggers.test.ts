/** The link faults that chaos draws, faults at later occurrences of an observation, and blocked dials. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Schema, always, protocol, role, violated } from 'orrery';
import { expect, onTestFinished, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { testSeed } from '../support/seed.ts';

const reading = 123_456_789;

/** A sensor sends one reading to a display every 100 ms. */
function run(transport: 'stream' | 'datagram', words: object) {
  const readings = protocol('readings', {
    transport,
    messages: { R: { v: Schema.Int } },
    observations: { sent: {}, shown: { v: Schema.Int } },
  });
  const intact = always('readings are intact', {
    protocol: readings,
    on: { shown: ({ v }) => v === reading || violated('another reading') },
  });
  const sensor = role('sensor', {
    protocol: readings,
    knows: ['display'],
    start: (node) => node.every('100ms', 'read'),
    timers: {
      read(node) {
        node.send(node.known.display, 'R', { v: reading });
        node.observe('sent', {});
      },
    },
  });
  const display = role('display', {
    protocol: readings,
    properties: [intact],
    on: { R: ({ v }, node) => node.observe('shown', { v }) },
  });
  return runScenario(
    {
      name: 'readings',
      seed: testSeed,
      nodes: { sensor: 1, display: 1 },
      network: { latency: '1ms' },
      limits: { virtualTime: '8s' },
      expect: [{ sometimes: 'sent' }],
      ...words,
    },
    { roles: [sensor, display] },
  );
}

const chaos = { until: '8s', kinds: ['link'], strikes: 80, atOnce: { sensor: 1, display: 1 } };

test('chaos alters no datagram', async () => {
  const { findings, scenario, faultHits } = await run('datagram', { chaos });
  expect(findings).toEqual([]);
  expect(Math.max(...Object.values(faultHits))).toBeGreaterThan(0);
  expect(JSON.stringify(scenario.faults)).not.toMatch(/corrupt|tamper/u);
});

test.each([
  [{}, 1],
  [{ occurrence: 7 }, 7],
  [{ since: '1050ms' }, 11],
  [{ since: '1050ms', occurrence: 3 }, 13],
])('a fault at %j begins at observation %i', async (at, count) => {
  const faults = [{ id: 'end', at: { observe: 'sent', ...at }, kill: { sensor: 1 } }];
  const { observations } = await run('datagram', { faults });
  expect(observations.filter(({ kind }) => kind === 'sent')).toHaveLength(count);
});

test.each([{ since: '9s' }, { since: '2s', before: '1s' }])('a fault at %j is refused', async (at) => {
  const faults = [{ id: 'end', at: { observe: 'sent', ...at }, kill: { sensor: 1 } }];
  await expect(run('datagram', { faults })).rejects.toThrow('since: cannot fire: it is later than');
});

test.each([
  { pause: { display: 1 }, for: '650ms' },
  { partition: [{ display: 1 }, 'rest'], for: '650ms' },
  { powerOff: { display: 1 }, restart: '650ms' },
])('a dial that meets %j goes on at its end', async (fault) => {
  const { observations } = await run('stream', { faults: [{ id: 'block', at: '50ms', ...fault }] });
  expect(observations.find(({ kind }) => kind === 'shown')!.at / 1e6).toBeCloseTo(0.7, 1);
});

test('a shrunk scenario loses the limits that its trigger does not need', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-draws-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const at = { observe: 'rumour-heard', since: '1ms', occurrence: 2 };
  writeFileSync(
    join(folder, 'cut.yaml'),
    JSON.stringify({
      name: 'cut',
      nodes: { gossiper: 2 },
      gossip: { tellers: 1, rumours: 4 },
      limits: { virtualTime: '9s' },
      faults: [{ id: 'cut', at, partition: [{ gossiper: 1 }, 'rest'] }],
      expect: [{ sometimes: 'rumour-heard' }, { eventually: 'every rumour reaches every living node' }],
    }),
  );
  const { stderr } = await orreryHere(['shrink', 'cut.yaml', '--seed', '1', '--out', 'small.yaml'], { folder });
  const small = readFileSync(join(folder, 'small.yaml'), 'utf8');
  expect(small, stderr).toContain('partition');
  expect(small).not.toMatch(/since:|occurrence:/u);
});
