/** How worker processes start, stop and are replaced. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { superviseWorkers } from '../../../src/analysis/processes/supervise.ts';
import {
  startMsMax,
  startSpare,
  WorkerProcess,
  type ProcessOptions,
  type WorkerMessage,
} from '../../../src/analysis/processes/worker-process.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** A worker that answers with the messages that it has got, and with a variable from the time of its start. */
function writeWorker(): ProcessOptions<WorkerMessage> {
  const path = join(temporaryFolder(), 'worker.mjs');
  const code = `const got = [];
    process.on('message', ({ kind }) => {
      got.push(kind);
      if (kind === 'die') process.exit(3);
      if (kind === 'flags') return process.send({ kind: process.execArgv.join(' ') });
      if (kind !== 'wait') process.send({ kind: got.join(' '), started: process.env.STARTED });
    });`;
  writeFileSync(path, code);
  const program = { entry: pathToFileURL(path), memoryMebibytes: 64 };
  return { program, setup: { kind: 'setup' }, signal: new AbortController().signal };
}

test('a worker takes a spare process unless that was ended, and sets up the successor of a lost one', async () => {
  const options = writeWorker();
  const worker = new WorkerProcess(options);
  onTestFinished(() => worker.end());
  onTestFinished(() => void vi.unstubAllEnvs());
  const ask = (kind: string) => worker.ask({ kind }, startMsMax);

  vi.stubEnv('STARTED', 'in vain');
  await startSpare(options.program)();
  vi.stubEnv('STARTED', 'ahead');
  const endSpare = startSpare(options.program);
  vi.stubEnv('STARTED', 'on demand');
  expect(await ask('run')).toEqual({ kind: 'setup run', started: 'ahead' });

  await endSpare();
  expect(await ask('die')).toMatchObject({ lost: 'ended with code 3' });
  expect(await ask('run')).toEqual({ kind: 'setup run', started: 'on demand' });
});

test("a worker inherits its parent's flags for WebAssembly, and no others", () => {
  const source = new URL('../../../src/analysis/processes/worker-process.ts', import.meta.url);
  const parent = `const { WorkerProcess, startMsMax } = await import(process.argv[1]);
    const program = { entry: new URL(process.argv[2]), memoryMebibytes: 64 };
    const worker = new WorkerProcess({ program, setup: { kind: 'setup' }, signal: new AbortController().signal });
    process.stdout.write((await worker.ask({ kind: 'flags' }, startMsMax)).kind);
    await worker.end();`;
  const flags = ['--no-liftoff', '--no-wasm-lazy-compilation', '--expose-gc'];
  const args = [...flags, '--input-type=module', '-e', parent, source.href, writeWorker().program.entry.href];

  const inherited = execFileSync(process.execPath, args, { encoding: 'utf8' }).split(' ');
  expect(flags.filter((flag) => inherited.includes(flag))).toEqual(['--no-liftoff', '--no-wasm-lazy-compilation']);
});

test('the error of one task stops the others, and is thrown after their last answers', async () => {
  let answers: unknown[] = [];
  const supervised = superviseWorkers({ ...writeWorker(), jobs: 2 }, async (workers) => {
    await Promise.all(workers.map((worker) => worker.ask({ kind: 'run' }, startMsMax)));
    const stopped = workers[0]!.ask({ kind: 'wait' }, startMsMax, { kind: 'stop' });
    const killed = workers[1]!.ask({ kind: 'wait' }, startMsMax);
    return [
      Promise.all([stopped, killed]).then((both) => void (answers = both)),
      Promise.reject(new Error('disk full')),
    ];
  });

  await expect(supervised).rejects.toThrow('disk full');
  expect(answers).toMatchObject([{ kind: 'setup run wait stop' }, 'aborted']);
});
