/** Guided hunts of the command line, for tests. */
import { orreryHere } from '../../../support/orrery-here.ts';

/** Runs `orrery hunt --search guided --json` in a folder, in one lane unless `line` says otherwise. */
export async function guidedHunt(folder: string, line: string, interrupted?: AbortSignal) {
  const parameters = `hunt --search guided --json --jobs 1 ${line}`.split(' ');
  const { exitCode, stdout, stderr } = await orreryHere(parameters, { folder }, interrupted);
  return { exitCode, stderr, json: JSON.parse(stdout) };
}
