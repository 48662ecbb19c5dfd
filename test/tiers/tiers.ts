/**
 * Which test files each command runs (docs/project/contributing.md#tests).
 *
 * A file is `long` by its name, `slow` by its measured cost, and otherwise `quick`. A new file is quick until it is
 * measured.
 */

export type Tier = 'quick' | 'slow' | 'long';

/** Processor seconds by file. */
export type Costs = Readonly<Record<string, number>>;

/** The costs on record are those of one machine (docs/project/contributing.md), and so is this limit. */
export const quickSecondsMax = 0.5;

/**
 * In `npm test` at any cost: every system and verb from end to end, what commands load, and the rules of the source.
 */
const alwaysQuick = [
  'test/end-to-end/tour/',
  'test/end-to-end/loaded-modules.test.ts',
  'test/tidy',
  'test/scenario/used-keys.test.ts',
  'test/assets/operator/threats.test.ts',
  'test/tools/release/licences.test.ts',
];

/** Creating its database takes a tenth of the time of all quick files. */
const queueTour = 'test/end-to-end/tour/queue.test.ts';

/**
 * Files that every `.ci/run` has: the promises to users, the commands of the README, of the manual's path and of the
 * systems' first pages, assertions on types, and the main journeys. Almost any change can alter what those commands
 * print.
 */
const alwaysInCi = [
  'test/compatibility/',
  'test/scenarios.test.ts',
  'test/docs/readme.long.',
  'test/docs/path.long.',
  'test/docs/try-it.long.',
  'test/type-assertions.test.ts',
  'test/end-to-end/journeys/flower.',
  'test/end-to-end/journeys/service.',
  'test/end-to-end/journeys/simulated.',
];

/** Long files whose turn comes as often as that of slow ones. */
const frequentLong = [
  'test/end-to-end/accidents/simulated.',
  'test/end-to-end/journeys/',
  'test/end-to-end/main-job.',
  'test/package.',
];

/** Exhaustive checks. They read no file and start no process, so only the code that they import decides them. */
const proofs = [
  'test/checker/actors/committee.long.',
  'test/protocols/chain/simplex/proof.',
  'test/protocols/learning/round-commit/change-proof.long.',
  'test/protocols/learning/round-commit/echoes.',
  'test/protocols/learning/round-commit/proof',
  'test/protocols/swarm/all-reduce/every-order.long.',
];

/**
 * The tests that cover the pure folders. Every `.ci/run` has them, and `--all` measures their coverage. Those that
 * explore thousands of states, or compare the scores of many trainings, add hardly a line, and are left out.
 */
const covering = [
  'test/judge/',
  'test/kernel/',
  'test/authoring/protocols/',
  'test/protocols/',
  // The acts of a chain are tested through the roles that call them.
  'test/actors/chain/validator.test.ts',
  'test/actors/chain/client/',
  'test/actors/market/joint-leases.test.ts',
  'test/actors/market/owner.test.ts',
  'test/actors/market/posts.test.ts',
  'test/actors/market/shards.test.ts',
  // So are the options and rules of trainings at sites.
  'test/actors/learning/site',
  'test/faults/members/roster.test.ts',
  'test/apps/learning/trainings/',
  'test/ml/data/site-data.test.ts',
  'test/ml/privacy/trainer-noise.test.ts',
  // And the section, the result and the lineage of a user's own learning roles, and the judging of consents.
  'test/actors/learning/own-roles/',
  'test/apps/learning/cli/personal-data.test.ts',
  'test/testing/dropped-violations.test.ts',
  // And rosters, the queue of trainings, discovery, routes and the time-outs of carriers.
  'test/simulator/supervisor/',
  'test/live/service/membership/',
  'test/apps/learning/simulated-queue/',
  'test/actors/peers/discovery.test.ts',
  'test/actors/tunnels/real-routes.test.ts',
  'test/apps/tunnels/disguise/paces.test.ts',
  'test/scenario/carrier-timeouts.test.ts',
  'test/scenario/unreachable.test.ts',
];
const exploring = /\/(?:acceptance|echoes|proof|random|learner\/comparison|learner\/site-defaults)\.test\.ts$/u;

const isAmong = (paths: readonly string[], file: string): boolean => paths.some((path) => file.startsWith(path));

export const isLong = (file: string): boolean => file.endsWith('.long.test.ts');

/** Whether `.ci/run` takes a file only after a change near it, or in its turn (rotation.ts). */
export function isRotating(file: string, costs: Costs): boolean {
  return tierOf(file, costs) !== 'quick' && !isCovering(file) && !isAmong(alwaysInCi, file);
}

/** Whether a rotating file belongs to the shorter of the two cycles. */
export const isFrequent = (file: string): boolean => !isLong(file) || isAmong(frequentLong, file);

/** Whether `.ci/run` may skip a file as long as its imports are unchanged. */
export const isProof = (file: string): boolean => isAmong(proofs, file);

export const isCovering = (file: string): boolean => !isLong(file) && isAmong(covering, file) && !exploring.test(file);

export function secondsOf(file: string, costs: Costs): number {
  return costs[file] ?? quickSecondsMax / 2;
}

export function sumSeconds(files: readonly string[], costs: Costs): number {
  return files.reduce((sum, file) => sum + secondsOf(file, costs), 0);
}

export function tierOf(file: string, costs: Costs): Tier {
  if (isLong(file)) return 'long';
  if (file === queueTour) return 'slow';
  return secondsOf(file, costs) <= quickSecondsMax || isAmong(alwaysQuick, file) ? 'quick' : 'slow';
}

/** Parts of about equal cost: the costliest file that is left goes to the cheapest part (Graham's LPT rule). */
export function partsOf(files: readonly string[], count: number, costs: Costs): string[][] {
  const parts = Array.from({ length: count }, () => ({ files: [] as string[], seconds: 0 }));
  for (const file of files.toSorted().sort((a, b) => secondsOf(b, costs) - secondsOf(a, costs))) {
    const cheapest = parts.reduce((best, part) => (part.seconds < best.seconds ? part : best));
    cheapest.files.push(file);
    cheapest.seconds += secondsOf(file, costs);
  }
  return parts.map((part) => part.files);
}
