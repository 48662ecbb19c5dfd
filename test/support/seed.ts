/** The seed of everything that tests draw. It follows from the commit, so that a failure repeats. */
import { spawnSync } from 'node:child_process';

const seedMax = 2 ** 31 - 1;
const seedWithoutGit = 1;

function parseSeed(text: string): number {
  if (/^\d+$/u.test(text) && Number(text) <= seedMax) return Number(text);
  throw new Error(`ORRERY_TEST_SEED must be a whole number from 0 to ${seedMax}, not "${text}".`);
}

function seedOfCommit(): number {
  const git = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: import.meta.dirname, encoding: 'utf8' });
  return git.status === 0 ? Number.parseInt(git.stdout.slice(0, 7), 16) : seedWithoutGit;
}

const givenSeed = process.env['ORRERY_TEST_SEED'];

/** ORRERY_TEST_SEED if it is set, or else the first seven digits of the commit's hash. */
export const testSeed: number = givenSeed === undefined ? seedOfCommit() : parseSeed(givenSeed);
