/** The template lora learns CodeAlpaca, a public instruction file, as docs/learning/text.md shows. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { readFiles } from '../docs/examples.ts';
import { readGuide } from '../docs/reader.ts';
import { SiteProject } from '../support/learning/site-project.ts';
import { needs, python, pythonEnvironment } from '../support/python.ts';

const fileName = 'code_alpaca_2k.json';
const path = process.env['ORRERY_DATA']
  ?.split(delimiter)
  .map((folder) => join(folder, fileName))
  .find((one) => existsSync(one));

const readTasks = (): { instruction: string; input: string; output: string }[] =>
  JSON.parse(readFileSync(path!, 'utf8'));

test.skipIf(path === undefined)(
  `only rows without an answer are left out (needs ${fileName} in ORRERY_DATA)`,
  async () => {
    const tasks = readTasks();
    const answered = tasks.filter(({ output }) => output.trim() !== '');
    expect(answered.filter(({ input }) => input === '').length).toBeGreaterThan(1_000);

    const texts = ['instruction', 'input', 'output'].flatMap((column) => ['--text', column]);
    const { stderr } = await new SiteProject({}, []).orrery('data', 'show', path!, ...texts, '--predict', 'text');
    const [, trained, heldOut] = /(\d+) samples for training and (\d+) for testing/u.exec(stderr)!;
    expect(Number(trained) + Number(heldOut)).toBe(answered.length);
  },
);

const tokensMax = 96;
const rowsOfSite = { train: 16, test: 8 };

/** Saves the adapter, and runs the script in its first argument. A second Python would import the same libraries. */
const withAdapter = `import runpy, sys
from orrery_trainer import TrainedModel
from model import make_model
TrainedModel("run/model.safetensors").save_adapter(make_model, "adapter")
del sys.argv[0]
runpy.run_path(sys.argv[0])`;

test.skipIf(path === undefined)(
  `the perplexity of three sites is that of a plain loop (needs peft, Hugging Face and ${fileName} in ORRERY_DATA)`,
  async (context) => {
    needs(context, 'peft');
    const project = new SiteProject({}, []);
    await project.orrery('init', '--template', 'lora');
    project.write('small.yaml', project.read('lora.yaml'));
    const files = Object.fromEntries(readFiles(readGuide('learning/text')));
    project.write('tune.py', files['tune.py']!.replace('tokens_max=256', `tokens_max=${tokensMax}`));

    // The sites get answers of different lengths, so that a mean by texts would give another perplexity.
    rmSync(join(project.folder, 'sites'), { recursive: true });
    const count = rowsOfSite.train + rowsOfSite.test;
    const tasks = readTasks()
      .slice(0, 3 * count)
      .toSorted((a, b) => a.output.length - b.output.length);
    for (const [place, site] of ['short', 'middle', 'long'].entries()) {
      const own = tasks.slice(place * count, (place + 1) * count);
      const heldOut = own.filter((_, row) => row % 3 === 0).slice(0, rowsOfSite.test);
      project.write(`sites/${site}/test.jsonl`, JSON.stringify(heldOut));
      project.write(`sites/${site}/train.jsonl`, JSON.stringify(own.filter((task) => !heldOut.includes(task))));
    }

    const changes = [
      `training.trainer=${python} tune.py`,
      'training.sites.columns={ instruction: text, input: text, output: text }',
      'training.rounds=1',
      'training.batch=4',
    ];
    const run = await project.run(...changes.flatMap((change) => ['--set', change]));
    expect(run, run.stderr).toMatchObject({ verdict: 'pass' });
    expect(run.stderr).not.toContain('left out');

    const options = { cwd: project.folder, env: pythonEnvironment, encoding: 'utf8', stdio: 'pipe' } as const;
    const plainLoop = join(import.meta.dirname, 'instructions/plain_loop.py');
    const printed = execFileSync(python, ['-B', '-c', withAdapter, plainLoop, String(tokensMax)], options);
    const { tokens, before, after } = JSON.parse(printed.trim().split('\n').at(-1)!);

    const { evaluation } = JSON.parse(project.read('run/metrics.json'));
    console.log(
      `perplexity on ${tokens} tokens: ${before} untuned, ${after} tuned, ${evaluation.metrics.perplexity} stated`,
    );
    expect(evaluation).toMatchObject({ samples: 3 * rowsOfSite.test, scoredTokens: tokens });
    expect(evaluation.metrics.perplexity / after).toBeCloseTo(1, 4);
    expect(after).toBeLessThan(before);
  },
);
