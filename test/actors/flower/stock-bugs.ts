/** The bugs of flwr 1.42 that docs/guides/package-bugs.md lists. */
import type { Config } from './stock.ts';

export interface StockBug {
  readonly subject: string;
  /** What the app must set for it. */
  readonly config?: Config;
  /** How many nodes it needs, where three are too few. */
  readonly nodes?: number;
  readonly error: string;
  /** The end of the path of the file that raises it. */
  readonly file: string;
  /** The fault that shows it on real Flower. */
  readonly fault?: Config;
}

const withoutWeights = { without: 'initial_parameters' };
const oneFails = { failing: 1 };
const allFail = { failing: 3 };

export const stockBugs: readonly StockBug[] = [
  { subject: 'server.strategy.FedAvgM', error: 'AssertionError', file: 'fedavgm.py', fault: { ...allFail, rounds: 2 } },
  { subject: 'server.strategy.Bulyan', error: 'ValueError', file: 'aggregate.py', fault: oneFails },
  ...['SecAgg', 'SecAggPlus'].map((protocol) => ({
    subject: `server.workflow.${protocol}Workflow`,
    error: 'KeyError',
    file: 'secaggplus_mod.py',
    fault: oneFails,
  })),
  {
    subject: 'server.strategy.FedAvg',
    config: withoutWeights,
    error: 'ValueError',
    file: 'grid_client_proxy.py',
    fault: allFail,
  },
  {
    subject: 'server.workflow.DefaultWorkflow',
    config: withoutWeights,
    error: 'IndexError',
    file: 'subjects.py',
    fault: allFail,
  },
  {
    subject: 'server.strategy.QFedAvg',
    config: { without: 'evaluate_fn' },
    error: 'UnboundLocalError',
    file: 'qfedavg.py',
  },
  { subject: 'server.strategy.FedXgbNnAvg', error: 'TypeError', file: 'fedxgb_nn_avg.py' },
  { subject: 'client.mod.message_size_mod', config: { status: '' }, error: 'ValueError', file: 'comms_mods.py' },
  ...['Server', 'Client'].map((side) => ({
    subject: `serverapp.strategy.DifferentialPrivacy${side}SideAdaptiveClipping`,
    error: 'ZeroDivisionError',
    file: 'dp_adaptive_clipping.py',
    fault: { late: 3, timeout: 3 },
  })),
  {
    subject: 'serverapp.strategy.FedAvg',
    config: { rounds: 1, 'prints-model': true },
    error: 'IndexError',
    file: 'server_app.py',
    fault: allFail,
  },
  {
    subject: 'server.workflow.SecAggPlusWorkflow',
    config: { shares: 4 },
    nodes: 5,
    error: 'IndexError',
    file: 'secaggplus_mod.py',
  },
  {
    subject: 'server.strategy.FedXgbCyclic',
    error: 'ZeroDivisionError',
    file: 'fedxgb_cyclic.py',
    fault: { pauses: true },
  },
];

/** Tells whether a failure's signature, such as `KeyError at app/client.py:7`, is that of the bug. */
export const isOfBug = (signature: string, { error, file }: StockBug): boolean =>
  signature.startsWith(`${error} at `) && signature.includes(`/${file}:`);
