/** How the output of a trainer that cannot start is shown. */
import { expect, test } from 'vitest';
import { adviceOnModule } from '../../src/platform/subprocesses/program-output.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';

test('the lines of a traceback stay lines, and the message says what to install', async () => {
  const project = new TrainerProject({ trainer: 'cat traceback.txt >&2; exit 1' });
  project.write(
    'traceback.txt',
    "Traceback:\r\n\timport numpy\n\u001B[1;35mModuleNotFoundError\u001B[0m: No module named 'numpy'\n",
  );
  const { stderr } = await project.orrery('run', 'small.yaml');
  expect(stderr).toContain(
    "pip install numpy\n  Traceback:\n      import numpy\n  ModuleNotFoundError: No module named 'numpy'\n",
  );
  expect(stderr).not.toContain('\uFFFD');
});

test.each([
  ["ModuleNotFoundError: No module named 'torch' (train.py:2)", /pip install torch$/u],
  ["ModuleNotFoundError: No module named 'sklearn'", /pip install scikit-learn$/u],
  ["ModuleNotFoundError: No module named 'numpy.exceptions'", /pip install --upgrade numpy$/u],
  ['/usr/bin/python3: No module named orrery_trainer', /PYTHONPATH/u],
  ["Error: Cannot find package '@scope/name' imported from /a.mjs\n    at resolve", /npm install @scope\/name$/u],
  ["Error: Cannot find module '/folder/train.mjs'", /^$/u],
  ["UserWarning: No module named 'triton'\nMemoryError", /^$/u],
])('advice on %j', (output, advice) => {
  expect(adviceOnModule(output)).toMatch(advice);
});
