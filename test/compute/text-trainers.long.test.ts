/** Text reaches a trainer in every way of training. The trainer counts words, so that no test needs PyTorch. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test, type TestContext } from 'vitest';
import { SiteProject } from '../support/learning/site-project.ts';
import { needs, python } from '../support/python.ts';

/** It notes each training in calls.jsonl. Its weights are a score of each word for each class. */
const trainer = `from orrery_trainer import serve
import json, os, numpy as np
WORDS = ["good", "bad"]
def note(job):
    with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "calls.jsonl"), "a") as log:
        y = None if job.y is None else job.y.tolist()
        print(json.dumps({"worker": job.worker, "x": job.x, "y": y, "pid": os.getpid()}), file=log)
def count(texts):
    return np.array([[word in text for word in WORDS] for text in texts], float)
def train(weights, job):
    note(job)
    if job.y is not None:
        for x, y in job.batches():
            weights["w"] += 0.1 * count(x).T @ np.eye(2)[y] / len(y)
    return weights, {"loss": 1}
def predict(weights, job):
    return count(job.x) @ weights["w"]
def evaluate(weights, job):
    if job.y is None:
        return {"loss": 2, "accuracy": 0.25, "bleu": 0.5, "scored_tokens": 9 * len(job.x)}
    return {"loss": 1, "accuracy": np.mean(predict(weights, job).argmax(1) == job.y)}
def measure(job):
    note(job)
    return {"letters": sum(len(text) for texts, _ in job.batches() for text in texts)}
serve(lambda job: {"w": np.zeros((2, 2))}, train, evaluate, predict=predict, jobs=[measure])`;

const reviews = Array.from({ length: 120 }, (_, row) => ({
  review: `Nº ${row},  a "${row % 2 === 0 ? 'bad' : 'good'}"\nfilm`,
  mood: row % 2 === 0 ? 'sad' : 'glad',
  cinema: 'xyz'[row % 3]!,
}));
const asJsonLines = (rows: readonly object[]): string => rows.map((row) => JSON.stringify(row)).join('\n');
const dealt = { dataset: 'jsonl:reviews.jsonl', text: 'review', label: 'mood' };
const atSites = { dataset: 'sites', label: 'mood', sites: { columns: { review: 'text' }, classes: ['glad', 'sad'] } };

class TextProject extends SiteProject {
  constructor(context: TestContext, training: object, words: object = {}) {
    needs(context, 'numpy');
    const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
    super({ trainer: `"${python}" train.py`, ...training }, [], { nodes, ...words });
    this.write('train.py', trainer);
    this.write('reviews.jsonl', asJsonLines(reviews));
    const [x, y, z] = Object.values(Object.groupBy(reviews, ({ cinema }) => cinema));
    const lines = z!.map(({ review, mood }) => `"${review.replaceAll('"', '""')}";${mood}`);
    this.write('sites/x/reviews.jsonl', asJsonLines(x!));
    this.write('sites/y.jsonl', asJsonLines(y!));
    this.write('sites/z/export.csv', ['review;mood', ...lines].join('\n'));
  }

  async pass(...words: string[]): Promise<string> {
    const { verdict, stderr } = await this.run(...words);
    assert.equal(verdict, 'pass', stderr);
    return stderr;
  }

  /** The trainings, each with the rows of `reviews` that have its texts. */
  calls() {
    return this.read('calls.jsonl')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { worker: string; x: string[]; y: number[] | null; pid: number })
      .map((call) => ({ ...call, rows: call.x.map((text) => reviews.find(({ review }) => review === text)!) }));
  }

  /** For each worker, the values that its rows have in a column. */
  valuesOf(column: 'mood' | 'cinema'): string[] {
    const byWorker = new Map(this.calls().map(({ worker, rows }) => [worker, rows.map((row) => row[column])]));
    return [...byWorker.values()].map((values) => [...new Set(values)].toSorted().join()).toSorted();
  }
}

test('texts are dealt by label, and only an attacker gets flipped labels', async (context) => {
  const project = new TextProject(
    context,
    { ...dealt, partition: 'sorted' },
    { wrap: { worker: { count: 1, as: 'label-flip' } } },
  );
  expect(await project.pass()).toContain('On 24 held-out texts: accuracy');
  expect(project.valuesOf('mood')).toEqual(['glad', 'glad,sad', 'sad']);
  const shares = project.calls().map(({ rows, y }) => {
    return rows.filter(({ mood }, row) => y![row] === Number(mood === 'sad')).length / rows.length;
  });
  expect(shares.toSorted()).toEqual([0, 0, 1, 1, 1, 1]);
});

test.for([
  ['a column', { ...dealt, partition: 'column', partitionBy: 'cinema' }],
  ['sites', atSites],
] as const)('workers that are divided by %s share one process, also after a kill', async ([, training], context) => {
  const faults = [{ id: 'kill', at: 'round 2', kill: { worker: 1 }, restart: '10ms' }];
  const project = new TextProject(context, { ...training, rounds: 4 }, { faults });
  expect(await project.pass()).toMatch(/held-out texts.*: accuracy 1\.000.*AUC 1\.000/su);
  expect(project.valuesOf('cinema')).toEqual(['x', 'y', 'z']);
  expect(new Set(project.calls().map(({ pid }) => pid)).size).toBe(1);

  copyFileSync(join(project.folder, 'run/model.safetensors'), join(project.folder, 'earlier.safetensors'));
  expect(await project.pass('--set', 'training.start=earlier.safetensors')).not.toContain('data that differ');
  expect((await project.orrery('data', 'predict', 'earlier.safetensors', 'reviews.jsonl')).stderr).toContain(
    'model of text',
  );
});

test.for([
  ['dealt', { ...dealt, label: undefined, predict: 'text' }],
  ['at sites', { dataset: 'sites', sites: { columns: { review: 'text' } }, trainAlone: 'never' }],
] as const)(
  'a language model gets no labels, and its result has its own figures: %s',
  async ([, training], context) => {
    const expectations = [{ eventually: 'training finished' }, { atEnd: { metrics: { perplexity: '<= 7.39' } } }];
    const project = new TextProject(context, training, { expect: expectations });
    const stderr = await project.pass();
    expect(stderr).toMatch(
      /24 held-out texts.*: next-token accuracy 0\.250, loss 2\.000, perplexity 7\.389, bleu 0\.500\./u,
    );
    expect(stderr).not.toMatch(/recall|always "/iu);
    expect(project.calls().map(({ y }) => y)).toEqual(Array(6).fill(null));
  },
);

/** Each letter is a token, whose loss is its place in the alphabet. Only "a" is predicted. */
const letterTrainer = `from orrery_trainer import serve
import numpy as np
def score(job):
    losses = np.array([ord(letter) - 96 for text in job.x for letter in text])
    own = {"perplexity": np.exp(losses.mean()), "length": len(losses) / len(job.x)}
    return {"loss": losses.mean(), "accuracy": np.mean(losses == 1), "scored_tokens": len(losses), **own}
serve(lambda job: {"w": np.zeros(2)}, lambda w, job: ({"w": w["w"] + 1}, score(job)), lambda w, job: score(job))`;

/** The sites hold out 10 texts each, with 500, 20 and 80 tokens in all. */
function makeLetterProject(context: TestContext, training: object, words: object = {}): TextProject {
  const section = { dataset: 'sites', sites: { folder: 'letters', columns: { text: 'text' } }, trainAlone: 'never' };
  const project = new TextProject(context, { ...section, ...training }, words);
  project.write('train.py', letterTrainer);
  for (const text of ['a'.repeat(50), 'ee', 'b'.repeat(8)]) {
    for (const [name, length] of [
      ['train', 30],
      ['test', 10],
    ] as const) {
      project.write(`letters/${text[0]}/${name}.jsonl`, asJsonLines(Array.from({ length }, () => ({ text }))));
    }
  }
  return project;
}

const lossOfLetters = (500 * 1 + 20 * 5 + 80 * 2) / 600;
const lettersSection = {
  dataset: 'sites',
  sites: { folder: 'letters', columns: { text: 'text' } },
  rounds: 2,
  trainer: `"${python}" train.py`,
};

test.for<[string, object, object, string?]>([
  ['in rounds', { secureAggregation: 'off' }, {}],
  ['under masks', { secureAggregation: {} }, {}],
  ['under a policy', {}, {}, 'metrics: [loss, accuracy, length]'],
  [
    'in a swarm',
    {},
    {
      nodes: { bootstrap: 1, 'swarm-peer': 3 },
      training: undefined,
      swarm: lettersSection,
      expect: [{ sometimes: 'round-evaluated' }],
    },
  ],
])('all tokens of all sites weigh alike in the perplexity: %s', async ([, training, words, policy], context) => {
  const project = makeLetterProject(context, training, words);
  if (policy !== undefined) project.write('letters/policy.yaml', policy);
  await project.pass();
  const { evaluation } = JSON.parse(project.read('run/metrics.json'));
  expect(evaluation).toMatchObject({
    samples: 30,
    scoredTokens: 600,
    loss: expect.closeTo(lossOfLetters, 9),
    accuracy: expect.closeTo(500 / 600, 9),
    metrics: { perplexity: expect.closeTo(Math.exp(lossOfLetters), 9), length: expect.closeTo(20, 9) },
  });
  expect(evaluation.metrics['train.loss'] ?? lossOfLetters).toBeCloseTo(lossOfLetters, 9);
});

test('sites that do not count their tokens give no perplexity', async (context) => {
  const project = makeLetterProject(context, {});
  project.write('train.py', letterTrainer.replace('"scored_tokens": len(losses), ', ''));
  expect(await project.pass()).toContain('there is no perplexity: let evaluate return the number of its tokens');
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.metrics).not.toHaveProperty('perplexity');
});

test.for([
  ['swarm', { bootstrap: 1, 'swarm-peer': 3 }],
  ['asynchronous', { 'parameter-server': 1, 'async-worker': 3 }],
  ['gossip-averaging', { bootstrap: 1, 'gossip-learner': 3 }],
] as const)('the way %s hands text to its trainer', async ([key, nodes], context) => {
  const section = { ...dealt, rounds: 3, trainer: `"${python}" train.py` };
  const words = { nodes, training: undefined, [key]: section, limits: { virtualTime: '20s' } };
  const project = new TextProject(context, {}, { ...words, expect: [{ sometimes: { accuracy: '>= 1' } }] });
  await project.pass();
  expect(project.valuesOf('mood')).toEqual(Array(3).fill('glad,sad'));
});

const roles = `import { Count, protocol, role } from 'orrery';
import { job, learning, train } from 'orrery/ml';
const inPython = job('measured', { on: 'train', takes: {}, gives: { letters: Count }, run: 'measure' });
const inTypeScript = job('compared', {
  on: 'train',
  takes: { letters: Count },
  gives: { missed: Count },
  run: ({ letters }, { rows }) => ({ missed: Math.abs(letters - rows().texts.flat().join('').length) }),
});
const messages = protocol('reading', { messages: {}, observations: { agreed: {} } });
export const reader = role('reader', {
  protocol: learning(messages, { learners: 'reader', jobs: [inPython, inTypeScript] }),
  concludes: true,
  state: {},
  start: (node, { delivered }) => train(node, { round: 1, weights: delivered.weights }),
  on: {
    trained: ({ round }, node) => inPython(node, { round }),
    measured: ({ round, letters }, node) => inTypeScript(node, { round, letters }),
    compared({ missed }, node) {
      if (missed === 0) node.observe('agreed', {});
      node.finish();
    },
  },
});`;

test.for([
  ['dealt', dealt],
  ['at sites', atSites],
] as const)('own roles get text in train, and in jobs of both languages: %s', async ([, training], context) => {
  const words = { roles: { reader: './roles.ts' }, nodes: { reader: 3 }, expect: [{ sometimes: 'agreed' }] };
  const project = new TextProject(context, { ...training, quorum: undefined, localEpochs: 1 }, words);
  project.write('roles.ts', roles);
  project.write('sites/policy.yaml', 'jobs: [measured, compared]');
  await project.pass();
  const [trained, measured] = project.calls().filter(({ worker }) => worker === project.calls()[0]!.worker);
  expect(trained!.rows).toHaveLength(32);
  expect(measured).toEqual(trained);
});

test.for<[object, object, string]>([
  [{ ...dealt, trainer: undefined }, {}, 'only a trainer can learn from text'],
  [{ ...atSites, trainer: undefined }, {}, 'only a trainer can learn from text'],
  [{ ...dealt, trainer: 'flower:client:app' }, {}, 'Flower code gets no text'],
  [{ ...dealt, predict: 'text' }, {}, 'predict: text learns no label'],
  [{ ...dealt, label: undefined, predict: 'text', partition: 'dirichlet' }, {}, '"dirichlet" divides by label'],
  [{ ...dealt, missing: 'fill' }, {}, 'only the numbers and categories of a table can be filled'],
  [{ ...atSites, sites: { columns: { review: 'text', age: 'number' }, classes: 2 } }, {}, 'gets the text alone'],
  [{ ...atSites, sites: { columns: { review: 'text' } } }, {}, 'say what is learned'],
  [{ ...atSites, statistics: 'columns' }, {}, 'free text cannot be summed'],
  [dealt, { wrap: { worker: { count: 1, as: 'backdoor' } } }, 'backdoor has no trigger for text'],
])('what cannot work with text is refused by name: %#', async ([training, words, reason], context) => {
  expect((await new TextProject(context, training, words).orrery('run', 'small.yaml')).stderr).toContain(reason);
});
