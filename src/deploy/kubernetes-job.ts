/**
 * A hunt as Jobs of Kubernetes, as plain values for YAML files.
 *
 * With a queue: an Indexed Job of workers, and a Job that sends the work and waits for its results. Without
 * one: an Indexed Job whose every index hunts its own slice of the seeds. Fields as in the API reference of
 * Kubernetes 1.33, batch/v1; `backoffLimitPerIndex` is stable since then. This file writes and applies
 * nothing, and knows no secret: the queue's address comes from a Secret by name.
 */
import type { Value } from '../kernel/codec.ts';

export interface KubernetesHunt {
  /** Name of the objects: a DNS label of at most 40 characters. */
  readonly name: string;
  readonly image: string;
  /** Paths of the scenario files from the image's working folder. */
  readonly scenarios: readonly string[];
  readonly seeds: string;
  readonly overrides: readonly string[];
  /** The total number of pods, and the number that run at once. */
  readonly completions: number;
  readonly parallelism: number;
  /** Number of processors of one pod, all of which execute runs; its memory, as a quantity such as `4Gi`. */
  readonly processors: number;
  readonly memory: string;
  /** The Secret that holds the queue's address; undefined for a hunt in slices. */
  readonly queueSecret: { readonly name: string; readonly key: string } | undefined;
}

/** One file of a deployment: its name, and the object in it. */
export interface KubernetesFile {
  readonly file: string;
  readonly object: Readonly<Record<string, Value>>;
}

/** The writable folder of a pod, whose root file system is read-only. */
const scratch = '/scratch';
const ledger = `${scratch}/ledger.sqlite`;

/** The name of the only container, which failure policies refer to. */
const container = 'orrery';

/** Exit codes that a retry would not change: refused input, failure found, vacuous run, run that did not repeat. */
const finalExitCodes = [2, 20, 23, 24];

/** Retries of an index or of the coordinator after any other failure, such as a lost machine. */
const triesMore = 5;

/** How long a worker waits for work before it ends. */
const idle = '5m';

/** How long a pod waits for a database that is still starting. */
const connectWithin = '5m';

/** The objects of a hunt, each in a file of its own. */
export function kubernetesJobs(hunt: KubernetesHunt): readonly KubernetesFile[] {
  if (hunt.queueSecret === undefined) return [{ file: 'hunt-slices.yaml', object: slicesJob(hunt) }];
  return [
    { file: 'coordinator.yaml', object: coordinatorJob(hunt) },
    { file: 'workers.yaml', object: workersJob(hunt) },
  ];
}

/** Every index hunts its part of the seeds; the Job's failed indexes are those with findings. */
function slicesJob(hunt: KubernetesHunt): Readonly<Record<string, Value>> {
  const slice = `$(SLICE_INDEX)/${hunt.completions}`;
  const words = ['hunt', ...huntWords(hunt), '--slice', slice, '--jobs', String(hunt.processors)];
  const spec = { ...indexed(hunt), podFailurePolicy: failurePolicy('FailIndex') };
  return job(hunt, 'slices', spec, pod(hunt, words, [sliceIndex], hunt.processors));
}

/** Every index is one worker, which ends when the queue has had no work for a while. */
function workersJob(hunt: KubernetesHunt): Readonly<Record<string, Value>> {
  const timeoutFlags = ['--idle', idle, '--connect-within', connectWithin];
  const words = ['hunt-worker', ...timeoutFlags, '--jobs', String(hunt.processors), '--ledger', ledger];
  const spec = { ...indexed(hunt), podFailurePolicy: failurePolicy('FailIndex') };
  return job(hunt, 'workers', spec, pod(hunt, words, [queueAddress(hunt)], hunt.processors));
}

/** Sends the work, combines the results and ends with the exit code of the hunt. */
function coordinatorJob(hunt: KubernetesHunt): Readonly<Record<string, Value>> {
  const words = ['hunt', ...huntWords(hunt), '--jobs', '0', '--connect-within', connectWithin];
  const spec = { completions: 1, parallelism: 1, backoffLimit: triesMore, podFailurePolicy: failurePolicy('FailJob') };
  return job(hunt, 'coordinator', spec, pod(hunt, words, [queueAddress(hunt)], 1));
}

function huntWords({ scenarios, seeds, overrides }: KubernetesHunt): string[] {
  const words = [...scenarios, '--seeds', seeds, ...overrides.flatMap((one) => ['--set', one]), '--ledger', ledger];
  // In arguments, Kubernetes replaces `$(NAME)` by a variable and `$$` by `$`.
  return words.map((word) => word.replaceAll('$', () => '$$'));
}

const indexed = ({ completions, parallelism }: KubernetesHunt) => ({
  completionMode: 'Indexed',
  completions,
  parallelism,
  backoffLimitPerIndex: triesMore,
  // Each index continues when others fail.
  maxFailedIndexes: completions,
});

/** The loss of a machine does not count as a failure; a final exit code is not tried again. */
function failurePolicy(action: 'FailIndex' | 'FailJob'): Value {
  return {
    rules: [
      { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
      { action, onExitCodes: { containerName: container, operator: 'In', values: finalExitCodes } },
    ],
  };
}

/** The variables of an optional Secret, such as HF_TOKEN and HF_ENDPOINT. */
export const hubSettings = (name: string): Value => ({ secretRef: { name: `${name}-hub`, optional: true } });

/** The index of a pod, as documented for Indexed Jobs. */
const sliceIndex: Value = {
  name: 'SLICE_INDEX',
  valueFrom: { fieldRef: { fieldPath: "metadata.annotations['batch.kubernetes.io/job-completion-index']" } },
};

function queueAddress({ queueSecret }: KubernetesHunt): Value {
  const { name, key } = queueSecret!;
  return { name: 'ORRERY_QUEUE', valueFrom: { secretKeyRef: { name, key } } };
}

function job(
  hunt: KubernetesHunt,
  part: string,
  spec: Readonly<Record<string, Value>>,
  template: Value,
): Readonly<Record<string, Value>> {
  const labels = {
    'app.kubernetes.io/name': 'orrery',
    'app.kubernetes.io/instance': hunt.name,
    'app.kubernetes.io/component': part,
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: `${hunt.name}-${part}`, labels },
    spec: { ...spec, template: { metadata: { labels }, spec: template } },
  };
}

function pod(
  { name, image, memory }: KubernetesHunt,
  words: readonly string[],
  environment: readonly Value[],
  processors: number,
): Value {
  return {
    restartPolicy: 'Never', // Required by a failure policy.
    automountServiceAccountToken: false,
    // A pod that is told to end first returns its batches to the queue.
    terminationGracePeriodSeconds: 30,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1_000,
      runAsGroup: 1_000,
      fsGroup: 1_000,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [
      {
        name: container,
        image,
        args: [...words],
        env: [...environment, { name: 'TMPDIR', value: scratch }, { name: 'XDG_CACHE_HOME', value: scratch }],
        envFrom: [hubSettings(name)],
        resources: {
          requests: { cpu: String(processors), memory },
          limits: { memory, 'ephemeral-storage': '2Gi' },
        },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
        volumeMounts: [{ name: 'scratch', mountPath: scratch }],
      },
    ],
    volumes: [{ name: 'scratch', emptyDir: { sizeLimit: '2Gi' } }],
  };
}
