/** Flower's own strategies, workflows and mods, as subjects of the project in the folder `stock`. */
import { join } from 'node:path';
import { prepareRuns, runLoaded, scenarioOf } from '../../../src/testing/run-scenario.ts';

export const project = join(import.meta.dirname, 'stock');

/** Keys of the project's configuration. */
export type Config = Readonly<Record<string, string | number | boolean>>;

const ofBothApis = `Bulyan FedAdagrad FedAdam FedAvg FedAvgM FedMedian FedProx FedTrimmedAvg FedXgbBagging FedXgbCyclic
  FedYogi Krum QFedAvg DifferentialPrivacyClientSideAdaptiveClipping DifferentialPrivacyClientSideFixedClipping
  DifferentialPrivacyServerSideAdaptiveClipping DifferentialPrivacyServerSideFixedClipping`;

const namesByModule = {
  'serverapp.strategy': `${ofBothApis} MultiKrum`,
  'server.strategy': `${ofBothApis} DPFedAvgAdaptive DPFedAvgFixed FaultTolerantFedAvg FedAvgAndroid FedOpt FedXgbNnAvg`,
  'server.workflow': 'DefaultWorkflow SecAggPlusWorkflow SecAggWorkflow',
  'clientapp.mod': 'LocalDpMod arrays_size_mod message_size_mod',
  'client.mod': 'LocalDpMod arrays_size_mod message_size_mod',
};

/** The modules below `flwr` that export subjects. */
export const modules = Object.keys(namesByModule);

/** The mods for clipping and secure aggregation run with the strategy or workflow that needs them. */
export const subjects = Object.entries(namesByModule).flatMap(([module, names]) =>
  names.split(/\s+/u).map((name) => `${module}.${name}`),
);

interface Hunt {
  readonly seeds: number;
  readonly nodes?: number | undefined;
  readonly isSought?: (signature: string) => boolean;
}

/** Opening the project starts a Python, and every call carries its own configuration. */
let opened: ReturnType<typeof prepareRuns> | undefined;

/** Gives the distinct failures of the default hunt, each with its seeds. It stops at one that is sought. */
export async function huntStock(config: Config, { seeds, nodes, isSought }: Hunt): Promise<Map<string, number[]>> {
  const size = nodes === undefined ? {} : { nodes: { superlink: 1, supernode: nodes } };
  const scenario = { name: 'stock', flower: { project: '.', config }, chaos: true, ...size };
  opened ??= scenarioOf({ name: 'stock', flower: { project: '.' } }, { folder: project }).then(prepareRuns);
  const files = await opened;
  const failures = new Map<string, number[]>();

  for (let seed = 1; seed <= seeds; seed++) {
    const loaded = await scenarioOf(scenario, { folder: project, seed });
    const { findings } = await runLoaded(loaded, files, { records: [] });
    for (const { message, signature = message } of findings) {
      failures.set(signature, [...(failures.get(signature) ?? []), seed]);
    }
    if (isSought !== undefined && [...failures.keys()].some(isSought)) break;
  }
  return failures;
}
