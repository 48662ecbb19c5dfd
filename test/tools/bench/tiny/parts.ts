/** Divides the benchmarks among the long test files of this folder, so that CI can rotate them. */
import { benchmarkNames } from '../../../../tools/bench/names.ts';
import { workloads } from '../../../../tools/bench/workloads.ts';

/** The first pattern that matches a name decides. The last matches every name, so a new benchmark has a run. */
const patterns = {
  workloads: new RegExp(`^(${workloads.map(({ name }) => name).join('|')})$`, 'u'),
  'flower-numpy': /^flower-|^large-(models|live)/u,
  'outside-tools': /^(flower|plain-loop.*|features|pfl|byzfl|pytorch|tfjs-job|simpy|llama-cpp)$/u,
  commands: /npm-start|^lossy-ring|^(rumours-1000|main-job|help|report)$/u,
  bugs: /-(bugs|twins)$/u,
  hunts: /^hunt|^(guided-events|study)$/u,
  programs: /programs$|^postgres$/u,
  inference: /^(layer|language)-/u,
  'live-trainings': /^(fifty-processes|live-fail-over|secure-sum|carried-training)$/u,
  connections: /^tunnel-|^(shaping|hostile-load|http-abuse|sphinx|mix)$/u,
  'long-runs': /^long-|^explorer$/u,
  others: /./u,
};

/** The name of a test file, without `.long.test.ts`. */
export type Part = keyof typeof patterns;

/** All parts. */
export const parts = Object.keys(patterns) as readonly Part[];

/** The names of the benchmarks in a part. */
export function listBenchmarks(part: Part): string[] {
  return benchmarkNames.filter((name) => parts.find((one) => patterns[one].test(name)) === part);
}
