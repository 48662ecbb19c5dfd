/** What a hunt tells people and CI servers, from the command line. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const engine = Object.assign(new RecordingEngine(), { systems });

const roleText = `import { always, Count, protocol, role, violated, withDefault } from 'orrery';
const beats = protocol('beats', { messages: { Beat: {}, Farewell: {} }, observations: { heard: { flaw: Count } } });
const steady = always('steady', {
  protocol: beats,
  on: { heard: ({ flaw }) => flaw !== 1 || violated('::warning::<b>100%</b> ##[group]') },
});
export const drummer = role('drummer', {
  protocol: beats,
  knows: ['drummer'],
  options: { flaw: withDefault(Count, 0) },
  properties: [steady],
  start: (node) => node.every('300ms', 'beat'),
  timers: { beat: (node) => node.send(node.known.drummer.filter((id) => id !== node.self), 'Beat', {}) },
  on: {
    Beat(_, node) {
      if (node.options.flaw === 2) throw new Error('out of step');
      if (node.options.flaw !== 3) node.observe('heard', { flaw: node.options.flaw });
    },
    Farewell() {},
  },
});
`;

const scenarioText = `name: band
roles: { drummer: ./drummer.ts }
nodes: { drummer: 2 }
chaos: { until: 1s, atOnce: { drummer: 1 }, kinds: [pause], lasting: 100ms..200ms }
limits: { virtualTime: 2s }
expect:
  - sometimes: heard
`;

function project(search: string) {
  const folder = temporaryFolder();
  const [file, out, junit] = [join(folder, 'band.yaml'), join(folder, 'out'), join(folder, 'out', 'junit.xml')];
  writeFileSync(join(folder, 'drummer.ts'), roleText);
  writeFileSync(file, scenarioText);
  const budget = search === 'seeds' ? ['--seeds', '1..2', '--ledger', join(folder, 'ledger')] : ['--runs', '20'];
  const argv = ['hunt', file, '--search', search, ...budget, '--jobs', '1', '--quiet', '--out', out, '--junit', junit];
  return {
    file,
    hunt: (...more: string[]) =>
      orrery([...argv, ...more], engine, { GITHUB_ACTIONS: 'true', GITHUB_WORKSPACE: folder }),
    read: (name: string) => readFileSync(join(out, name), 'utf8'),
  };
}

it.each([
  ['seeds', /never +taken: drummer running on Farewell\n +next .* --search guided\n/u],
  ['guided', /never +.*received in a branch: Farewell\n +novelty +too few/u],
])('a clean hunt (%s) has a few lines with its bounds and gaps, and no annotation', async (search, gaps) => {
  const { hunt, read } = project(search);
  const { exitCode, results, words } = await hunt();
  expect([exitCode, results.length, words]).toEqual([0, search === 'guided' ? 12 : 11, []]);
  expect(results.join('\n')).toMatch(gaps);
  expect(results[2]).toMatch(/bounds +chaos: .*until: 1s/u);
  expect(read('report.html').includes('<polyline')).toBe(search === 'guided');
  expect(read('junit.xml')).toContain('tests="1" failures="0" errors="0"');
  expect((await hunt('--set', 'chaos.until=soon')).exitCode).toBe(2);
  expect(read('junit.xml')).toContain('tests="1" failures="0" errors="1"');
});

it.each(['seeds', 'guided'])('a failure (%s) is annotated at its property, and its text stays text', async (search) => {
  const { hunt, read } = project(search);
  const { results, words } = await hunt('--set', 'drummer.flaw=1');
  expect(words[0]).toContain('::error file=drummer.ts,line=3,title=band%3A fail%3A steady::::warning::<b>100%25');
  expect(results.join('\n')).toContain('npx orrery shrink ');
  expect(results.join('\n')).not.toMatch(/^\s*::|##\[/mu);
  expect(read('report.html')).toContain('&lt;b>100%');
  expect(read('junit.xml')).toContain('<failure type="fail"');
});

it.each([
  ['a crash', 2, 'found', 'file=drummer.ts,line=16,'],
  ['what never happened', 3, 'vacuous', 'file=band.yaml,line=7,'],
])('annotates %s at its line, beside --json', async (_, flaw, verdict, place) => {
  const { results, words } = await project('guided').hunt('--set', `drummer.flaw=${flaw}`, '--json');
  expect(JSON.parse(results.join('\n'))).toMatchObject({ hunt: verdict });
  expect(words[0]).toContain(place);
});

it.each(['seeds', 'guided'])('--junit (%s) replaces no foreign file', async (search) => {
  const { hunt, file } = project(search);
  const { exitCode, words } = await hunt('--junit', file);
  expect([exitCode, readFileSync(file, 'utf8')]).toEqual([2, scenarioText]);
  expect(words.join('\n')).toContain('is no JUnit file that Orrery wrote');
});
