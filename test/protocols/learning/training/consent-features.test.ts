/** A stored model or share with a column about consent as a feature. `consentColumns: ignore` still makes such models. */
import { expect, test } from 'vitest';
import type { NodeAtStart } from '../../../../src/authoring/protocols/results/provenance.ts';
import { whyShareLacksConsent } from '../../../../src/protocols/learning/training/consent-features.ts';
import { readMetadata } from '../../../../src/protocols/learning/training/provenance.ts';
import { openLearner } from '../../../../src/protocols/learning/training/restart.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { PrivateProject } from '../../../support/learning/private-project.ts';

const rows = Array.from({ length: 60 }, (_, row) => [30 + row, row % 4 ? 'yes' : 'no', row < 30 ? 'well' : 'ill']);
const ignoring = { consentColumns: { consent: 'ignore' } };

function train(project: PrivateProject, keys: object) {
  const scenario = {
    name: 'visits',
    nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 },
    training: { dataset: 'csv:visits.csv', label: 'outcome', model: 'softmax', rounds: 1, ...keys },
    expect: [{ eventually: 'training finished' }],
  };
  return runScenario(scenario, { folder: project.folder });
}

test('a training, a node and a share all stop, and name the column and both remedies', async () => {
  const project = new PrivateProject();
  project.write('visits.csv', ['age,consent,outcome', ...rows].join('\n'));
  const file = (await train(project, ignoring)).execution.outcome.modelFile!;
  project.write('earlier.safetensors', file);
  const cause = /has the column "consent" as a feature.*consentColumns: \{ "consent": ignore \}.*new training/u;

  const start = 'earlier.safetensors';
  await expect(train(project, { start })).rejects.toThrow(cause);
  expect((await train(project, { start, ...ignoring })).verdict).toBe('pass');

  const marks = readMetadata(file)!;
  const model = { name: 'softmax', inputs: 3, classes: 2 };
  const node = {
    role: 'swarm-peer',
    section: { model, modelProvenance: { askingConsent: ['consent'] } },
    records: { weights: { blob: '0'.repeat(64), bytes: 32 } },
    stored: { format: 1, model, marks, periods: [] },
  };
  expect(openLearner(node as unknown as NodeAtStart)).toMatch(cause);

  const share = { modelProvenance: { encoding: marks['orrery.encoding']! } };
  expect(whyShareLacksConsent(share)).toMatch(cause);
  expect(whyShareLacksConsent({ ...share, ...ignoring })).toBeUndefined();
});
