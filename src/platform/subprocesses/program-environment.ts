/** The environment variables that a user's program inherits, and the Python that runs it. */
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

const withheld: readonly RegExp[] = [
  // A node tunes the allocator to save memory (live/service/configuration/node-environment), which slows down PyTorch.
  /^MALLOC_/u,
  // Orrery's secrets, and the paths to them.
  /^ORRERY_(?:NODE_(?!ID$|ROLE$|INDEX$)|PEER$|CHAIN$)/u,
  /^ORRERY_.*(?:QUEUE|VAULT|BACKUP|PASSPHRASE|PASSWORD|TOKEN|KEY)/u,
  /^OTEL_EXPORTER_OTLP_.*HEADERS$/u,
];

/**
 * The user's own variables stay, such as PATH, CUDA_VISIBLE_DEVICES and HF_TOKEN. A command can set any other itself.
 */
export function programEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isInherited = (name: string): boolean => !withheld.some((pattern) => pattern.test(name));
  return Object.fromEntries(Object.entries(environment).filter(([name]) => isInherited(name)));
}

/**
 * The Python of a project: the one in ORRERY_PYTHON, of the activated environment, of the project's own environment, or
 * on the PATH, in this order. Conda's `base` is active in every shell, so it is no choice of the user.
 */
export function choosePython(projectFolder: string, environment: NodeJS.ProcessEnv): string {
  const { ORRERY_PYTHON: named, VIRTUAL_ENV, CONDA_PREFIX, CONDA_DEFAULT_ENV } = environment;
  if (named) return named.includes('/') ? resolve(named) : named;

  const activated = [VIRTUAL_ENV, CONDA_DEFAULT_ENV === 'base' ? undefined : CONDA_PREFIX];
  const folders = [...activated, join(projectFolder, '.venv'), join(projectFolder, 'venv')];
  const pythons = folders.flatMap((folder) => (folder ? resolve(folder, 'bin', 'python') : []));
  return pythons.find((path) => existsSync(path)) ?? 'python3';
}

/** Whether a shell finds a command with this name or absolute path. */
export function isCommand(name: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(resolve(folder, name)));
}
