/** What the scripts in projects/streams must see, on Flower's bidirectional gRPC streams and on the simulated ones. */
import type { RealScripts } from './real-scripts.ts';

interface Clause {
  /** The probe's case. */
  readonly name: string;
  readonly seen: Readonly<Record<string, unknown>>;
  /** They name the nodes of the first case, so a case with faults must be that one. */
  readonly faults?: readonly object[];
  /** Causes the same faults among real processes. */
  readonly disturb?: (scripts: RealScripts) => Promise<void>;
}

const closed = 'GrpcBridgeClosed';

const status = { type: 'Status', code: 'Code', message: 'str' };
const parameters = { type: 'Parameters', tensors: ['bytes'], tensor_type: 'str' };
/** The probe shows the fields of a value only if it is a plain `dict`. */
const scalars = {
  int: 'int',
  huge: 'int',
  float: 'float',
  bool: 'bool',
  str: 'str',
  bytes: 'bytes',
  config: 'str',
  parameters: 'str',
};
const config = 'ConfigRecord bytes:bytes float:float int:int str:str types:bool';

export const streamContract: readonly Clause[] = [
  {
    name: 'kills',
    faults: [
      { id: 'kill', at: '1m', kill: { id: 'supernode-00' }, restart: '2s' },
      { id: 'pause', at: '1m', pause: { id: 'supernode-01' }, for: '15s' },
    ],
    async disturb(scripts) {
      await scripts.printed(/probe: a client sleeps/u);
      scripts.signalClient(1, 'SIGSTOP');
      scripts.signalClient(0, 'SIGKILL');
      const from = scripts.log.length;
      scripts.startClient(0);
      await scripts.printed(/Sent reply/u, from);
      scripts.signalClient(1, 'SIGCONT');
    },
    seen: {
      'a killed client': closed,
      'a restarted client': { index: 0, calls: 1, inFile: 3 },
      'a paused client': { index: 1, calls: 2, inFile: 2 },
    },
  },
  {
    name: 'errors',
    seen: {
      'the second call': { index: 0, calls: 2, inFile: 2 },
      'the length of a cid': 32,
      'a loss': Math.fround(0.1),
      'a list in the config': 'ValueError',
      'an exception': closed,
      'a list among the metrics': closed,
      'the clients that are left': [],
      'a call of a client that is gone': closed,
    },
  },
  {
    name: 'types',
    seen: {
      get_properties: { type: 'GetPropertiesRes', status, properties: scalars },
      get_parameters: { type: 'GetParametersRes', status, parameters },
      fit: { type: 'FitRes', status, parameters, num_examples: 'int', metrics: scalars },
      evaluate: { type: 'EvaluateRes', status, loss: 'float', num_examples: 'int', metrics: scalars },
      'the configs that a client gets': [config, config, config, config],
      'the parameters that a client gets': ['list float32(2, 3)', 'list float32(2, 3)'],
      'a proxy': { cid: 'str', properties: {} },
      'a fraction as the number of examples': closed,
    },
  },
  {
    name: 'refusals',
    seen: {
      'a list for get_properties': 'ValueError',
      'a list for get_parameters': 'ValueError',
      'a text as a tensor': 'TypeError',
      'a number of 32 bits in the config': 'ValueError',
      'a list among the properties': closed,
      'too many examples': closed,
    },
  },
  {
    name: 'deadlines',
    seen: {
      'a time-out': closed,
      'a time-out of a client that retries': closed,
      'the clients that return': [{ index: 1, calls: 3, inFile: 3 }],
    },
  },
];
