import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { protocol, role, Schema } from 'orrery';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { crash, runRegisters } from '../../faults/calls/flawed-register.ts';
import { put } from '../../faults/calls/scenarios.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const recovers = (options = {}) => ({ faults: [crash], expect: [{ eventually: 'recovers', with: options }] });
const loaded = (options = {}) => ({ ...recovers(options), workload: { calls: 8 } });

describe.for([
  ['a workload', loaded()],
  ['a generator', { ...recovers(), workload: { calls: 8, generator: './calls.mjs' } }],
  ['written calls', { ...recovers(), operate: [{ ...put, node: 'all' }] }],
  ['progress', recovers({ progress: { register: 'worked' } })],
] as const)('judged by %s', ([, words]) => {
  function run(register: object, more = {}) {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'calls.mjs'), `export const generate = () => (${JSON.stringify(put)});`);
    return runRegisters({ ...words, register, ...more }, folder);
  }

  test.for(['none', 'slow'])('a system with the flaw "%s" recovers', async (flaw) => {
    expect((await run({ flaw })).findings).toEqual([]);
  });

  test.for(['silent', 'erring', 'readOnly', 'notLeader'])('a system that is always %s does not', async (flaw) => {
    expect((await run({ flaw, isInborn: true })).findings[0]).toMatchObject({ class: 'fail', property: 'recovers' });
  });

  test.for(['silent', 'erring', 'readOnly', 'complaining'])(
    'one node that is %s after its restart is named',
    async (flaw) => {
      const { findings } = await run({ flaw });
      expect(findings).toMatchObject([{ class: 'fail', message: expect.stringContaining('register-01') }]);
    },
  );

  test('a system that needs longer than `settle` does not', async () => {
    expect((await run({ flaw: 'slow' }, { finally: { settle: '100ms' } })).verdict).toBe('fail');
  });

  test('a node that stays dead is excused, but not all of them', async () => {
    const dead = (kill: unknown) => ({ nodes: { register: 3 }, faults: [{ id: 'dead', at: '2s', kill }] });
    expect((await run({}, dead({ register: 1 }))).verdict).toBe('pass');
    expect((await run({}, dead('all'))).verdict).not.toBe('pass');
  });
});

test.for([
  ['notLeader', {}, 'pass'],
  ['notLeader', { declines: [] }, 'fail'],
  ['readOnly', { declines: ['readOnly'] }, 'pass'],
  ['readOnly', { ignore: ['put'] }, 'pass'],
  ['readOnly', { ignore: ['put'], progress: 'worked' }, 'pass'],
] as const)('a node that says %s, with %j: %s', async ([flaw, options, verdict]) => {
  expect((await runRegisters({ ...loaded(options), register: { flaw } })).verdict).toBe(verdict);
});

test('a node that no client called must still answer the final reads', async () => {
  const { findings } = await runRegisters({ ...recovers(), operate: [put], register: { flaw: 'silent' } });
  expect(findings).toMatchObject([{ message: 'register-01 does not answer a final get after the faults' }]);
});

test('a run whose only called node stays dead is vacuous', async () => {
  const faults = [{ id: 'dead', at: '2s', kill: { id: 'register-00' } }];
  expect((await runRegisters({ ...recovers(), operate: [put], faults })).verdict).toBe('vacuous');
});

test('probes at several nodes are no client that must read its writes', async () => {
  const workload = ['register-00', 'register-01'].map((nodes) => ({ nodes, calls: 12, clients: 1, keys: 1 }));
  const lines = [{ always: 'read-your-writes' }, { eventually: 'recovers' }];
  expect((await runRegisters({ workload, expect: lines })).findings).toEqual([]);
});

test.for([
  ['serve();', undefined],
  ['process.exit(0);', 'web-01 does not answer a final get after the faults'],
  ['setInterval(() => {}, 1000);', 'web-01 does not answer a final get after the faults'],
] as const)('a program that restarts with `%s`', async ([restarted, message]) => {
  const folder = temporaryFolder();
  const code = `
    const serve = () => require('http').createServer((_, response) => response.end('x')).listen(80);
    if (require('fs').mkdirSync('lock', { recursive: true })) serve(); else ${restarted}`;
  writeFileSync(join(folder, 'web.cjs'), code);
  const roles = { web: { program: './web.cjs', http: { port: 80, operations: { get: 'GET /' } } } };
  const words = { ...recovers(), faults: [{ ...crash, kill: { id: 'web-01' } }], operate: [{ name: 'get' }] };

  const { findings } = await runScenario({ name: 'web', roles, nodes: { web: 2 }, ...words }, { folder });
  expect(findings[0]?.message).toBe(message);
});

test.for([
  ['c', {}],
  ['z', { fields: { key: ['w', 'x', 'y', 'z'] } }],
] as const)('the one key %s that takes no more writes is found', async ([key, more]) => {
  const register = { flaw: 'locked', flawedKeys: key };
  const { findings } = await runRegisters({ ...recovers(), workload: { calls: 4, ...more }, register });
  expect(findings).toMatchObject([{ node: 'register-01', facts: [{ words: expect.stringContaining(`"${key}"`) }] }]);
});

test('probes write values that no other call has', async () => {
  const { calls } = await runRegisters(loaded());
  const values = calls.filter(({ name }) => name === 'put').map(({ input }) => input['value']);
  expect(calls.filter(({ call }) => call.startsWith('probe:'))).toHaveLength(2 * 2 * 3);
  expect(new Set(values).size).toBe(values.length);
});

test('a run that its limits cut short is undecided', async () => {
  const { findings } = await runRegisters({ ...loaded(), limits: { events: 200 } });
  expect(findings).toMatchObject([{ class: 'vacuous' }, { class: 'bounded', property: 'recovers' }]);
});

test.for([
  [true, { kill: { job: 1 }, restart: '1s' }, 'pass'],
  [false, { kill: { job: 1 }, restart: '1s' }, 'stalled'],
  [true, { leave: 'all', restart: '1s' }, 'pass'],
  [true, { leave: 'all' }, 'stalled'],
  [true, { kill: 'all' }, 'stalled'],
] as const)('jobs that can resume (%s), after %j: %s', async ([resumes, fault, verdict]) => {
  const job = role('job', {
    protocol: protocol('working', { messages: {} }),
    options: { resumes: Schema.Boolean },
    concludes: true,
    disk: { hasRun: false },
    start(node, { hasRun }) {
      node.save('hasRun', true);
      if (!hasRun || node.options.resumes) node.after('1m', 'done');
    },
    timers: { done: (node) => node.finish() },
  });
  const words = { ...recovers(), faults: [{ id: 'stop', at: '2s', ...fault }], job: { resumes } };
  const run = await runScenario({ name: 'jobs', nodes: { job: 2 }, ...words }, { roles: [job] });

  expect(run.verdict).toBe(verdict);
  expect(run.findings.some(({ property }) => property === 'recovers')).toBe(verdict !== 'pass');
});

test.for([
  [recovers(), 'nothing here can show'],
  [loaded({ ignore: ['putt'] }), 'unknown operation "putt"'],
  [loaded({ progress: 'walked' }), 'unknown observation "walked"'],
  [loaded({ progress: { worker: 'worked' } }), 'unknown role "worker"'],
  [loaded({ progres: 'worked' }), 'progres'],
  [{ expect: [{ sometimes: 'worked', with: {} }] }, 'applies only to'],
  [{ ...loaded(), expect: [{ always: 'recovers' }] }, 'write "eventually: recovers"'],
] as const)('%j is refused', async ([words, message]) => {
  await expect(runRegisters(words)).rejects.toThrow(message);
});

test('a training that its user stops has finished, and one that diverges has not', async () => {
  const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
  const words = { name: 'stop', nodes, training: { model: 'bowl', rounds: 50 }, expect: [{ eventually: 'recovers' }] };
  const asked = await runScenario({ ...words, client: { stopAfterRound: 1 } });
  const diverged = await runScenario({ ...words, training: { ...words.training, rate: 1000 } });

  expect([asked, diverged].map(({ execution }) => execution.stopReason)).toEqual([
    expect.any(String),
    expect.any(String),
  ]);
  expect([asked.verdict, diverged.verdict]).toEqual(['pass', 'stalled']);
});
