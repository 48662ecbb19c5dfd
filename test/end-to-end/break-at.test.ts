/** `replay --break-at EVENT` stops in a debugger, in the step of the actor that is given the event. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { skipWithout } from '../support/platform.ts';
import { freePort } from '../support/ports.ts';
import { Debugger } from '../support/simulations/debugger.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { ended, orrery, startOrrery } from './orrery-process.ts';

const ring = join(repositoryRoot, 'examples', 'ring', 'lossy-ring.yaml');

/** A replay that waits for a debugger. */
async function waitingReplay(event: number) {
  const folder = temporaryFolder();
  expect((await orrery(['run', ring, '--quiet', '--out', 'run'], { folder })).exitCode).toBe(0);
  const port = await freePort();
  const child = startOrrery(['replay', 'run', '--break-at', String(event), '--inspect-port', String(port)], { folder });
  const result = ended(child);
  await new Promise<void>((listening) => {
    child.stderr!.on('data', (text: string) => {
      if (text.includes('Debugger listening')) listening();
    });
  });
  return { child, port, result };
}

async function replayedUnderDebugger(event: number) {
  const { port, result } = await waitingReplay(event);
  return { inspector: await Debugger.attach(port), result };
}

test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('%s ends the wait for a debugger', async (signal) => {
  skipWithout('signals');
  const { child, result } = await waitingReplay(5);
  child.kill(signal);
  await result;
  expect(child.signalCode).toBe(signal);
});

test('a replay stops in the debugger before its event, with node and input in sight, and goes on to its verdict', async () => {
  const { inspector, result } = await replayedUnderDebugger(100);
  await inspector.ask('Debugger.enable');
  await inspector.ask('Runtime.runIfWaitingForDebugger');
  const paused = await inspector.wait(({ method }) => method === 'Debugger.paused');
  const [frame] = paused.params!.callFrames;
  expect(frame!.functionName).toBe('stopBefore');
  const expression = 'JSON.stringify([node, role.name, event.type])';
  const seen = await inspector.ask('Debugger.evaluateOnCallFrame', { callFrameId: frame!.callFrameId, expression });
  const [node, role, type] = JSON.parse(String(seen.result!.result!.value)) as string[];
  await inspector.ask('Debugger.resume');
  inspector.close();
  const { exitCode, stdout, stderr } = await result;
  expect(stderr).toMatch(new RegExp(`Stopped before event \\d+: ${node} is given ${type}\\.`, 'u'));
  expect(node).toMatch(new RegExp(`^${role}-\\d+$`, 'u'));
  expect(exitCode, stderr).toBe(0);
  expect(stdout).toMatch(/^verdict=pass /u);
});

test('an event that never comes is said so', async () => {
  const { inspector, result } = await replayedUnderDebugger(99_999_999);
  await inspector.ask('Runtime.runIfWaitingForDebugger');
  inspector.close();
  expect((await result).stderr).toContain('The run ended before event 99999999');
});

test('a scenario file has no numbered events to stop at', async () => {
  const { exitCode, stderr } = await orrery(['replay', ring, '--break-at', '3'], { folder: temporaryFolder() });
  expect(exitCode).toBe(2);
  expect(stderr).toContain('--break-at requires a run folder');
});
