/** Runs the Python tests of the Flower host. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { python } from '../../../support/python.ts';

/** What `unittest` reports on one class of a file. Rejects with that report if a test fails. */
export async function reportOn(name: string, fileName = 'host_test.py'): Promise<string> {
  const file = fileURLToPath(new URL(fileName, import.meta.url));
  return (await promisify(execFile)(python, ['-B', file, name], { timeout: 280_000 })).stderr;
}
