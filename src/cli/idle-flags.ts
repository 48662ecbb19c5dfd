/** Warns of flags that have no effect beside the other flags and arguments of their command. */
import type { Command } from 'commander';
import type { Terminal } from '../terminal/terminal.ts';

interface Call {
  /** The value, or the default, of a flag such as `--format`. */
  readonly flagValue: (flag: string) => unknown;
  readonly operands: readonly string[];
  readonly terminal: Terminal;
}

interface IdleFlags {
  readonly flags: readonly string[];
  readonly isIdle: (call: Call) => boolean;
  /** Completes "has no effect …". */
  readonly when: string;
}

const without = (other: string, flags: readonly string[]): IdleFlags => ({
  flags,
  isIdle: ({ flagValue }) => [flagValue(other) ?? []].flat().length === 0,
  when: `without ${other}`,
});

const idleBeside = (other: string, flags: readonly string[]): IdleFlags => ({
  flags,
  isIdle: ({ flagValue }) => flagValue(other) !== undefined,
  when: `with ${other}`,
});

/** The flags have no effect if `other` has a value, and it is none of these. */
const unless = (other: string, values: readonly string[], flags: readonly string[]): IdleFlags => ({
  flags,
  isIdle: ({ flagValue }) => flagValue(other) !== undefined && !values.includes(String(flagValue(other))),
  when: `unless ${other} is ${values.join(' or ')}`,
});

/** The flags of `orrery ready` that only these checks read. */
const makeIdleFlagsOfChecks = (checks: readonly string[], flags: readonly string[]): IdleFlags => ({
  flags,
  isIdle: ({ flagValue }) =>
    flagValue('--only') !== undefined &&
    !String(flagValue('--only'))
      .split(',')
      .some((check) => checks.includes(check.trim())),
  when: `unless --only names ${checks.join(' or ')}`,
});

/** The rules of each verb. A verb itself refuses flags that contradict each other. */
const idleFlags: Readonly<Record<string, readonly IdleFlags[]>> = {
  run: [
    idleBeside('--path', ['--steps', '--seed']),
    idleBeside('--quiet', ['--verbose']),
    unless('--world', ['sim', 'direct'], ['--stepper']),
    {
      flags: ['--pack', '--from-journal', '--verbose'],
      when: 'on a model',
      isIdle: ({ operands: [file = ''] }) => /\.[cm]?[jt]s$/u.test(file),
    },
  ],
  replay: [without('--break-at', ['--inspect-port']), idleBeside('--quiet', ['--verbose'])],
  export: [unless('--format', ['otel', 'tensorboard'], ['--begin'])],
  study: [
    idleBeside('--measures', [
      '--out',
      '--jobs',
      '--seeds',
      '--set',
      '--grid',
      '--ledger',
      '--resume',
      '--again',
      '--gallery',
      '--world',
    ]),
  ],
  why: [without('--inevitable', ['--moments', '--redraws', '--jobs'])],
  hunt: [
    without('--mutate', ['--mutants', '--equivalent', '--kill-share']),
    idleBeside('--mutate', ['--minutes', '--ledger', '--resume', '--again', '--out', '--first', '--verbose']),
    unless('--search', ['seeds'], ['--ledger', '--resume', '--verbose']),
    {
      flags: ['--take-over-after', '--connect-within'],
      when: 'without --queue',
      isIdle: ({ flagValue, terminal }) => !(flagValue('--queue') ?? terminal.environment['ORRERY_QUEUE']),
    },
  ],
  infer: [
    {
      flags: ['--top-k', '--top-p', '--seed'],
      when: 'unless --temperature is above 0',
      isIdle: ({ flagValue }) => flagValue('--temperature') === 0,
    },
  ],
  ready: [
    without('--backup', ['--backup-age']),
    without('--soak', ['--soak-time']),
    without('--release', ['--key']),
    makeIdleFlagsOfChecks(['quorum', 'machines'], ['--faults']),
    makeIdleFlagsOfChecks(['health', 'clocks'], ['--control']),
    makeIdleFlagsOfChecks(['simulation'], ['--seeds', '--set']),
    ...['backup', 'soak', 'release', 'notices'].map((check) => makeIdleFlagsOfChecks([check], [`--${check}`])),
  ],
  'data show': [
    unless('--partition', ['dirichlet'], ['--alpha']),
    unless('--partition', ['similarity'], ['--gamma']),
    {
      flags: ['--targets'],
      when: 'unless --predict is numbers',
      isIdle: ({ flagValue }) => flagValue('--predict') !== 'numbers',
    },
  ],
  'market estimate': [unless('--kind', ['mlp'], ['--hidden'])],
  'privacy enrol': [without('--rows', ['--subject-column'])],
  'privacy inventory': [
    { flags: ['--set'], when: 'without a scenario', isIdle: ({ operands }) => operands.length === 0 },
  ],
};

const verbOf = (command: Command): string =>
  command.parent === null ? '' : `${verbOf(command.parent)} ${command.name()}`.trim();

/** Warns of each flag that was given to a parsed command and has no effect. */
export function warnOfIdleFlags(command: Command, terminal: Terminal): void {
  const keyOf = (flag: string): string => command.options.find(({ long }) => long === flag)?.attributeName() ?? flag;
  const call: Call = { flagValue: (flag) => command.getOptionValue(keyOf(flag)), operands: command.args, terminal };
  const isGiven = (flag: string): boolean => command.getOptionValueSource(keyOf(flag)) === 'cli';
  for (const { flags, isIdle, when } of idleFlags[verbOf(command)] ?? []) {
    const idle = flags.filter((flag) => isGiven(flag) && isIdle(call));
    for (const flag of idle) terminal.words(`warning: ${flag} has no effect ${when}.`);
  }
}
