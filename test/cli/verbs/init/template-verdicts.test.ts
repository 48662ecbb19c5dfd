/** The scenario of each template passes with its roles, and not with roles that have stopped working. */
import { cpSync, readFileSync, symlinkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

const roleFlaws = (handler: string) => ({
  'does nothing': [handler, `${handler} return;`],
  'only errs': [handler, `${handler} return node.reject('broken');`],
  'stops after its first fault': [handler, `${handler} if (node.incarnation > 0) return;`],
});

/** Returns the path of the copy's scenario. */
function copyWithFlaw(template: string, name: string, [before = '', after = '']: string[]) {
  const folder = temporaryFolder();
  cpSync(join(repositoryRoot, 'assets/templates', template), folder, { recursive: true });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repositoryRoot, join(folder, 'node_modules/orrery'), 'junction');
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const source = join(folder, `src/${name}.ts`);
  writeFileSync(source, readFileSync(source, 'utf8').replace(before, after));
  return join(folder, `scenarios/${name}.yaml`);
}

const serve = 'response: ServerResponse): Promise<void> {';

describe.for([
  { template: 'protocol', name: 'ids', victims: 'server', flaws: roleFlaws('Request(_, node) {') },
  {
    template: 'learning',
    name: 'averaging',
    victims: 'learner',
    flaws: roleFlaws('Train({ round, weights }, node) {'),
  },
  { template: 'raft', name: 'bank', victims: 'customer', flaws: roleFlaws('Receipt({ request }, node) {') },
  {
    template: 'program',
    name: 'store',
    victims: 'store',
    flaws: {
      'does nothing': [serve, `${serve} return;`],
      'only errs': [serve, `${serve} return void response.writeHead(500).end();`],
      'stops after its first fault': [
        'await recover();',
        `await recover(); await open('lock', 'wx').catch(() => void (flushing = new Promise(() => {}))); await recover();`,
      ],
    },
  },
])('the template $template', ({ template, name, victims, flaws }) => {
  function run(flaw: string[]) {
    const faults = [{ id: 'early', at: '300ms', restart: { [victims]: 1 } }];
    return runScenario(copyWithFlaw(template, name, flaw), {
      set: { faults, ...(template !== 'program' && { 'limits.virtualTime': '20s' }) },
    });
  }

  test('passes', async () => expect((await run([])).findings).toEqual([]));

  test.for(Object.entries(flaws))('does not recover if it %s', async ([, flaw]) => {
    const { findings } = await run(flaw);
    expect(findings.find(({ property }) => property === 'recovers')?.class).toMatch(/^(?:fail|stalled)$/u);
  });
});

test.for([
  ['learns nothing', 'train(node, { round, weights });', 'train(node, { round, weights, rate: 0 });'],
  [
    'ruins its last model',
    'deliver(node, { round, weights });',
    'deliver(node, { round, weights: round < 12 ? weights : node.options.training.firstWeights });',
  ],
])('the template learning misses its bound if it %s', async ([, ...flaw]) => {
  const { findings } = await runScenario(copyWithFlaw('learning', 'averaging', flaw));
  // Learners that learn nothing also leave the law on stale updates unexercised.
  const failures = findings.filter((finding) => finding.class !== 'vacuous');
  expect(failures).toMatchObject([{ class: 'fail', property: 'atEnd loss <= 0.5' }]);
});

describe('the template lora, with a surrogate for its language model', () => {
  function run(fault: object) {
    const set = { training: { model: 'bowl', rounds: 3 }, faults: [{ id: 'it', ...fault }], finally: { heal: '5s' } };
    return runScenario(join(repositoryRoot, 'assets/templates/lora/lora.yaml'), {
      set: { ...set, 'limits.virtualTime': '2m' },
    });
  }

  test('passes', async () => expect((await run({ at: 'round 2', restart: { worker: 1 } })).findings).toEqual([]));

  test.for([
    ['does nothing', { at: '1ms', kill: { aggregator: 1 } }],
    ['loses all its workers', { at: 'round 1', leave: { worker: 'all' } }],
    ['stops after its first fault', { at: 'round 2', kill: { aggregator: 1 } }],
  ] as const)('does not recover if it %s', async ([, fault]) => {
    const { findings } = await run(fault);
    expect(findings.find(({ property }) => property === 'recovers')?.class).toBe('stalled');
  });
});
