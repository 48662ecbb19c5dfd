/**
 * `orrery ready`: the checklist before a launch. It says go only if every check has passed, or was waived with a
 * reason.
 */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { printable, printableJson } from '../../kernel/text/plain-words.ts';
import { dimensions, readQuantity } from '../../kernel/text/units.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import { readDeployment, type Deployment } from './deployment.ts';
import { checkBackups, checkRecovery, checkRelease, checkSimulation, checkSoak } from './evidence-checks.ts';
import { checkAbuseControls, checkControl, checkDisk, checkSecrets, checkSettings } from './file-checks.ts';
import { checkClocks, checkHealth, survey } from './live-checks.ts';
import { checkNotices } from './notices.ts';
import { failed, passed, unchecked, type Outcome } from './outcome.ts';
import { checkMachines, checkQuorum } from './quorums.ts';

export interface ReadyFlags {
  readonly faults: number;
  readonly control: readonly string[];
  readonly seeds: number;
  readonly set: readonly string[];
  readonly backup: readonly string[];
  readonly backupAge: string;
  readonly soak?: string;
  readonly soakTime: string;
  readonly release?: string;
  readonly key?: string;
  readonly notices?: string;
  readonly waive: readonly string[];
  readonly only?: string;
  readonly json?: boolean;
}

export interface CheckResult extends Outcome {
  readonly name: string;
  /** The operator's reason. The status stays what was found. */
  readonly waiver: string | null;
}

type Check = (deployment: Deployment) => Outcome | Promise<Outcome>;

function timeOf(flag: string, text: string): number {
  const us = readQuantity(text, dimensions.duration);
  if (us === undefined) throw new CommandRefused(`${flag} ${text}: expected a time such as 90m or 24h`);
  return us;
}

/** Lists the readiness checks in the order of the output. The simulation comes last, because it takes longest. */
function checksOf(flags: ReadyFlags, surroundings: Surroundings): Readonly<Record<string, Check>> {
  const backupAgeUs = timeOf('--backup-age', flags.backupAge);
  const soakTimeUs = timeOf('--soak-time', flags.soakTime);
  let surveyed: ReturnType<typeof survey> | undefined;
  const surveyOnce = (deployment: Deployment): ReturnType<typeof survey> =>
    (surveyed ??= survey(deployment, flags.control));
  return {
    secrets: checkSecrets,
    control: checkControl,
    'abuse-controls': checkAbuseControls,
    settings: checkSettings,
    quorum: (deployment) => checkQuorum(deployment, flags.faults),
    machines: (deployment) => checkMachines(deployment, flags.faults),
    disk: checkDisk,
    health: async (deployment) => checkHealth(await surveyOnce(deployment)),
    clocks: async (deployment) => checkClocks(await surveyOnce(deployment)),
    recovery: checkRecovery,
    backup: (deployment) => checkBackups(deployment, flags.backup, backupAgeUs),
    soak: (deployment) => checkSoak(deployment, flags.soak, soakTimeUs),
    release: () => checkRelease(flags.release, flags.key),
    notices: ({ loaded }) => checkNotices(loaded.scenario, flags.notices),
    simulation: (deployment) => checkSimulation(deployment, flags, surroundings),
  };
}

function waiversOf(given: readonly string[], names: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    given.map((text) => {
      const [name = '', ...rest] = text.split('=');
      const reason = rest.join('=').trim();
      if (!names.includes(name)) {
        throw new CommandRefused(`--waive ${name}: these checks can be waived: ${names.join(', ')}`);
      }
      if (reason === '') {
        throw new CommandRefused(`--waive ${name} needs a reason, as in --waive "${name}=why this is safe"`);
      }
      return [name, reason];
    }),
  );
}

function chosenOf(wantedNames: string | undefined, names: readonly string[]): readonly string[] {
  const chosen = wantedNames?.split(',') ?? names;
  const unknown = chosen.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new CommandRefused(`--only ${unknown}: these checks can be chosen: ${names.join(', ')}`);
  }
  return chosen;
}

async function outcomeOf(check: Check, deployment: Deployment): Promise<Outcome> {
  try {
    return await check(deployment);
  } catch (error) {
    if (error instanceof SectionRefused) return failed([error.message], 'correct the scenario');
    if (!(error instanceof FolderRefused)) throw error;
    return failed([error.message], 'correct the path, or the permissions');
  }
}

const reasonsShownMax = 5;
const labels = { passed: 'passed', failed: 'FAILED', unchecked: 'NOT CHECKED' };

function linesOf({ name, status, reasons, remedy, waiver }: CheckResult): string[] {
  const [first, ...others] = [
    ...reasons.slice(0, reasonsShownMax),
    ...(reasons.length > reasonsShownMax ? [`and ${reasons.length - reasonsShownMax} more`] : []),
    ...(waiver === null ? [] : [`waiver: ${waiver}`]),
    ...(remedy === null || waiver !== null ? [] : [`to do: ${remedy}`]),
  ].map(printable);
  const head = (waiver === null ? labels[status] : 'waived').padEnd(13) + name.padEnd(16);
  return [head + first, ...others.map((line) => ' '.repeat(head.length) + line)];
}

export async function ready(places: readonly string[], flags: ReadyFlags, surroundings: Surroundings): Promise<number> {
  const { terminal, engine } = surroundings;
  const checks = checksOf(flags, surroundings);
  const waivers = waiversOf(flags.waive, Object.keys(checks));
  const chosen = chosenOf(flags.only, Object.keys(checks));
  const read = await readDeployment(places, (await engine()).systems);
  if (read.kind !== 'refused') for (const warning of read.deployment.loaded.notes) terminal.words(warning);
  const results: CheckResult[] = [];
  const note = (name: string, outcome: Outcome): void => {
    results.push({ name, ...outcome, waiver: outcome.status === 'passed' ? null : (waivers.get(name) ?? null) });
    if (flags.json !== true) terminal.result(linesOf(results.at(-1)!).join('\n'));
  };
  note(
    'configuration',
    read.kind === 'refused'
      ? failed(read.problems, 'mend these files, or deploy again')
      : passed(
          `the files of ${read.deployment.nodes.length} of ${read.deployment.peers.length} nodes name one scenario and one roster`,
        ),
  );
  for (const [name, check] of Object.entries(checks).filter(([one]) => chosen.includes(one))) {
    const outcome =
      read.kind === 'read'
        ? await outcomeOf(check, read.deployment)
        : unchecked('it needs the configuration', 'mend that');
    if (terminal.interrupted.aborted) return exitCodes.interrupted;
    note(name, outcome);
  }
  const blocking = results.filter(({ status, waiver }) => status !== 'passed' && waiver === null);
  const counts = {
    passed: results.filter(({ status }) => status === 'passed').length,
    failed: blocking.filter(({ status }) => status === 'failed').length,
    unchecked: blocking.filter(({ status }) => status === 'unchecked').length,
    waived: results.filter(({ waiver }) => waiver !== null).length,
  };
  const success = flags.only === undefined ? 'go' : 'partial';
  const verdict = blocking.length === 0 ? success : 'no-go';
  terminal.result(
    flags.json === true
      ? printableJson({ ready: verdict, ...counts, checks: results })
      : [`ready=${verdict}`, ...Object.entries(counts).map(([key, count]) => `${key}=${count}`)].join(' '),
  );
  return blocking.length === 0 ? exitCodes.pass : exitCodes.fail;
}
