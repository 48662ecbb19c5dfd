/**
 * The target `kubernetes-job` of a deployment: all of its files, as names and texts.
 *
 * kubernetes-job.ts defines the Jobs and image.ts the image; this file turns them into text and adds a
 * README.txt with the commands to type. It writes no file, and none of the texts contains a secret.
 */
import { shellWord } from '../platform/user-shell.ts';
import { imageFiles, imageWords, type ImageUse } from './image.ts';
import { kubernetesJobs, type KubernetesHunt } from './kubernetes-job.ts';
import { portableYaml } from './portable-yaml.ts';

/** File names with their texts. */
export type DeploymentFiles = ReadonlyMap<string, string>;

export interface KubernetesTarget extends KubernetesHunt, ImageUse {
  /** Whether the image is built from Orrery's own repository. */
  readonly isCheckout: boolean;
}

/** Maximum length of object names: pods add their index, a dash and five characters, and the limit is 63. */
export const nameLettersMax = 40;

/** Turns a scenario's name into a DNS label (RFC 1123). */
export function objectName(text: string, lettersMax = nameLettersMax): string {
  const label = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/gu, '-')
    .slice(0, lettersMax)
    .replaceAll(/^-+|-+$/gu, '');
  return label === '' ? 'hunt' : label;
}

/** All files of the target. */
export function kubernetesFiles(target: KubernetesTarget): DeploymentFiles {
  const { dockerfile, ignored } = imageFiles(target.isCheckout, target.contents);
  const heading = '# Written by orrery deploy; README.txt beside it says what to do with it.\n';
  const jobs = kubernetesJobs(target);
  return new Map([
    ...jobs.map(({ file, object }): [string, string] => [file, heading + portableYaml(object)]),
    ['Dockerfile', dockerfile],
    // The name under which BuildKit looks for the list of excluded files.
    ['Dockerfile.dockerignore', ignored],
    [
      'README.txt',
      readme(
        target,
        jobs.map(({ file }) => file),
      ),
    ],
  ]);
}

function readme(target: KubernetesTarget, files: readonly string[]): string {
  const { name, folder, completions, queueSecret } = target;
  const apply = files.map((file) => `  kubectl apply -f ${shellWord(`${folder}/${file}`)}`);
  const lines = [
    `A hunt of ${target.scenarios.join(', ')}, seeds ${target.seeds}, as Kubernetes Jobs (Kubernetes 1.33 or later).`,
    '',
    ...imageWords(target, true),
    '',
    ...(queueSecret === undefined ? sliceWords(name, completions, apply) : queueWords(name, queueSecret, apply)),
    '',
    'Delete it:',
    ...files.map((file) => `  kubectl delete -f ${shellWord(`${folder}/${file}`)}`),
  ];
  return `${lines.join('\n')}\n`;
}

function queueWords(
  name: string,
  secret: NonNullable<KubernetesHunt['queueSecret']>,
  apply: readonly string[],
): string[] {
  return [
    "The queue's address comes from a Secret. Write it (postgres://USER:PASSWORD@HOST:5432/DATABASE) into a",
    'file outside of the project, and run:',
    `  kubectl create secret generic ${secret.name} --from-file=${secret.key}=FILE`,
    '',
    'Start it; workers end by themselves when the queue has had nothing for them for five minutes:',
    ...apply,
    '',
    "The coordinator's log ends with the table and the last line of the hunt; it ends with code 0 when nothing was found:",
    `  kubectl logs -f job/${name}-coordinator`,
    '',
    'Results stay in the database: the same hunt started again, here or on any machine with the same files, goes on',
    'from there. Workers that are killed or moved lose nothing: others take their batches.',
  ];
}

function sliceWords(name: string, completions: number, apply: readonly string[]): string[] {
  return [
    `Start it; each of the ${completions} indexes hunts its own slice of the seeds:`,
    ...apply,
    '',
    'An index whose slice had a failure counts as failed and is not tried again; its log ends with its table:',
    `  kubectl get job ${name}-slices -o jsonpath='{.status.failedIndexes}'`,
    `  kubectl logs -l app.kubernetes.io/instance=${name} --prefix --tail=40`,
  ];
}
