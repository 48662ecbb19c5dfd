/**
 * The scenario stolen-device tells the ratchet from weaker modes and from a planted bug, and its failures shrink and
 * replay.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Fault } from '../../src/faults/faults.ts';
import type * as Ratchets from '../../src/protocols/peers/chat/ratchet.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { simulate } from '../support/simulations/simulate.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const planted = vi.hoisted(() => ({ keepsOldKeys: false }));

vi.mock('../../src/protocols/peers/chat/ratchet.ts', async (original) => {
  const real = await original<typeof Ratchets>();
  const ratchetEncrypt: typeof real.ratchetEncrypt = (cryptography, before, bound, text) => {
    const { state, message } = real.ratchetEncrypt(cryptography, before, bound, text);
    const history = [(before as { history?: unknown }).history ?? null, before.sending];
    return { state: planted.keepsOldKeys ? { ...state, history } : state, message };
  };
  return { ...real, ratchetEncrypt };
});

const shipped = readFileSync(join(import.meta.dirname, '../../scenarios/stolen-device.yaml'), 'utf8');

function project(scenario = shipped) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'theft.yaml'), scenario);
  async function orrery(command: string) {
    const ended = await orreryHere(command.split(' '), { folder });
    return { ...ended, stderr: ended.stderr.replaceAll(/\s+/gu, ' ') };
  }
  return { folder, orrery, run: (flags = '') => orrery(`run theft.yaml --no-report ${flags}`.trim()) };
}

const stolenAt = (moment: string) => shipped.replace(/ at: .*/u, ` at: ${moment}`);
const withFault = (fault: string) => stolenAt('8s').replace('faults:\n', `faults:\n  - ${fault}\n`);
const lost = (when: string) =>
  new RegExp(`the intruder knows "message \\d+ to \\S+ in chat \\w+, ${when} the theft from peer-00"`, 'u');

test('the ratchet passes and replays, also when the device is stolen while it is off', async () => {
  const { orrery, run } = project(
    withFault('{ id: off, at: 7s, powerOff: peer-00, restart: 2s }').replace(/.*read a later.*\n/u, ''),
  );
  expect((await run()).stdout).toContain('verdict=pass');
  expect((await orrery('replay')).exitCode).toBe(0);
});

test.each(['symmetric', 'rsa'])('mode %s loses earlier messages', async (mode) => {
  const { stdout, stderr } = await project().run(`--set sessions.mode=${mode}`);
  expect(stderr).toMatch(lost('erased before'));
  expect(stdout).toContain('verdict=fail');
});

test('fixed keys lose messages after a round trip too', async () => {
  const { run } = project(stolenAt('{ observe: chat-stored }'));
  expect((await run('--set sessions.mode=symmetric --set chat.members=2')).stderr).toMatch(
    lost('written a round trip after'),
  );
});

test('a ratchet that keeps old chain keys loses earlier messages', async () => {
  planted.keepsOldKeys = true;
  onTestFinished(() => void (planted.keepsOldKeys = false));
  const { run } = project(stolenAt('15s'));
  expect((await run()).stderr).toMatch(lost('erased before'));
});

test('a failure shrinks to the theft alone, and fails in the same way', async () => {
  const { folder, orrery, run } = project(withFault('{ id: nap, at: 2s, pause: peer-01, for: 1s }'));
  await run('--set sessions.mode=symmetric');
  await orrery('shrink --out small.yaml');
  const small = readFileSync(join(folder, 'small.yaml'), 'utf8');
  expect(small).toContain('steal:');
  expect(small).not.toContain('pause:');
  expect((await orrery('run small.yaml --no-report')).stderr).toMatch(lost('[a-z ]+'));
});

test('a live world refuses a theft', async () => {
  expect((await project().run('--world memory')).stderr).toContain('run a theft in the simulator');
});

test('the thief survives a checkpoint, before and after the theft', () => {
  const effect = { kind: 'steal', who: { kind: 'nodes', nodes: ['peer-00'] } } as const;
  const faults: Fault[] = [{ id: 'theft', drawn: false, trigger: { kind: 'time', atUs: 5_000_000 }, effect }];
  const run = { counts: { peer: 2 }, sections: { chat: { groups: 1 } }, faults, virtualTimeMaxUs: 15_000_000 };
  const { trace, inputs, observations } = simulate(run);
  expect(observations.map(({ data }) => data['period'])).toContain('healed');
  for (const share of [0.3, 0.6]) {
    expect(simulate({ ...run, restoreAfter: Math.floor(inputs * share) }).trace).toBe(trace);
  }
});
