/** Flower's own strategies, workflows and mods, as subjects of the project in the folder `stock`. */
import { join } from 'node:path';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

export const project = join(import.meta.dirname, 'stock');

/** Keys of the project's configuration. */
export type Config = Readonly<Record<string, string | number>>;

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

/** Runs the project with these further keys of a scenario. */
export const runStock = (config: Config, words: object = {}): Promise<ScenarioRun> =>
  runScenario({ name: 'stock', flower: { project: '.', config }, ...words }, { folder: project });
