/** `orrery soak`: runs a soak or opens a stored one, writes its verdict and report, and prints the verdict. */
import { randomInt } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { endedKind, hasOrdinaryCalls, type CallPlan } from '../../../faults/calls/plan.ts';
import { measureWords } from '../../../judge/measures.ts';
import { counted, printableJson } from '../../../kernel/text/plain-words.ts';
import { dimensions, writeQuantity } from '../../../kernel/text/units.ts';
import { rolesReadBy } from '../../../kernel/verdicts/node-states.ts';
import { JournalRefused } from '../../../live/node/storage/refused.ts';
import { unappliedKeyNotes } from '../../../live/service/configuration/unapplied-keys.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { runSoak, type SoakRequest } from '../../../run/soak/run-soak.ts';
import { drawSoakFaults } from '../../../run/soak/soak-faults.ts';
import { soakFiles, type SoakLine } from '../../../run/soak/soak-files.ts';
import { soakExitCodes } from '../../../run/soak/soak-verdict.ts';
import { needsEnding } from '../../../scenario/calls/ending.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf, shippedFolder } from '../../../scenario/data/data-folders.ts';
import { describeMissingSignal, liveRefusals } from '../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { refuseForeignCode } from '../../../scenario/roles/foreign-code.ts';
import { youngerKey } from '../../../scenario/top-level-keys.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { scenarioFile, shownPath } from '../../../terminal/scenario-names.ts';
import type { LoadedScenario, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import type { SoakFlags } from '../../soak-command.ts';

const shippedSoaks = join(shippedFolder, 'soaks');
const defaultDurationUs = 7_200_000_000;
const defaultFaultEveryUs = 90_000_000;

interface Asked {
  readonly flags: SoakFlags;
  readonly seed: number;
  readonly durationUs: number;
  readonly systems: readonly SystemDefinition[];
  readonly terminal: Terminal;
}

/** Returns the exit code of the verdict. */
export async function soak(
  scenarios: readonly string[],
  flags: SoakFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  if (flags.judge !== undefined && scenarios.length > 0) {
    throw new CommandRefused('--judge takes no scenario: the folder has its own');
  }
  const { systems } = await engine();
  const { seed = randomInt(1, 1_000_000), for: durationUs = defaultDurationUs } = flags;
  const folder = resolve(flags.judge ?? flags.out ?? join('runs', 'soak', String(seed)));
  try {
    if (flags.judge === undefined) await run(scenarios, folder, { flags, seed, durationUs, systems, terminal });
    return await judge(folder, flags, systems, terminal);
  } catch (error) {
    const isRefusal =
      error instanceof FolderRefused || error instanceof SectionRefused || error instanceof JournalRefused;
    throw isRefusal ? new CommandRefused(error.message, { cause: error }) : error;
  }
}

async function judge(
  folder: string,
  { json }: SoakFlags,
  systems: Asked['systems'],
  terminal: Terminal,
): Promise<number> {
  const [{ judgeSoak }, { networksTable, soakReport, steepestTable }, { alignedLines }] = await Promise.all([
    import('../../../run/soak/judge-soak.ts'),
    import('../../../report/soak-report.ts'),
    import('../../../kernel/text/aligned-lines.ts'),
  ]);
  const judged = await judgeSoak(folder, systems, dataFoldersOf(terminal.environment));
  const { verdict } = judged;
  const write = (name: string, text: string): void => replaceFile(join(folder, name), text);
  write(soakFiles.verdict, `${JSON.stringify(verdict, null, 2)}\n`);
  write(soakFiles.report, await soakReport(judged));
  if (json !== true) {
    const findings = verdict.findings.map(
      (one) => `${one.class}: ${one.network === '' ? '' : `${one.network}: `}${one.message}`,
    );
    const tables = [networksTable(verdict), steepestTable(verdict)].filter(({ rows }) => rows.length > 0);
    for (const line of [...tables.flatMap((table) => [...alignedLines(table), '']), ...findings]) terminal.words(line);
    terminal.words(`The charts are in ${shownPath(join(folder, soakFiles.report))}`);
  }
  const line = `verdict=${verdict.verdict} seed=${verdict.seed} networks=${verdict.networks.length} wall=${verdict.seconds}`;
  terminal.result(json === true ? printableJson(verdict) : line);
  return soakExitCodes[verdict.verdict];
}

async function run(scenarios: readonly string[], folder: string, asked: Asked): Promise<void> {
  const { flags, seed, durationUs, terminal } = asked;
  const shipped = readdirSync(shippedSoaks)
    .map((file) => file.replace(/\.yaml$/u, ''))
    .sort();
  const networks: SoakRequest['networks'][number][] = [];
  for (const name of scenarios.length > 0 ? scenarios : shipped) {
    networks.push(
      await networkOf(shipped.includes(name) ? join(shippedSoaks, `${name}.yaml`) : await scenarioFile(name), asked),
    );
  }
  const names = networks.map(({ scenario }) => scenario.name);
  const twice = names.find((name, index) => names.indexOf(name) < index);
  if (twice !== undefined) throw new CommandRefused(`two of the scenarios are named ${twice}; give each its own name`);
  const unknown = flags.work.find((kind) => !networks.some(({ work }) => work.includes(kind)));
  if (unknown !== undefined) {
    throw new CommandRefused(`--work ${unknown}: no role of these scenarios records this observation`);
  }
  const nodes = networks.flatMap(({ scenario }) => nodeIdsOf(scenario.nodes)).length;
  const faults = networks.flatMap(({ scenario }) => scenario.faults).filter(({ drawn }) => drawn).length;
  const size = [counted(networks.length, 'network'), counted(nodes, 'node'), counted(faults, 'drawn fault')].join(', ');
  terminal.words(`Soaking for ${writeQuantity(durationUs, dimensions.duration)} with seed ${seed}: ${size}.`);
  terminal.words(`To look at it meanwhile: npx orrery soak --judge ${shellWord(shownPath(folder))}`);
  const onLine = flags.quiet === true ? () => {} : progressOf(asked);
  await runSoak({ networks, seed, durationUs, folder, onLine, signal: terminal.interrupted });
}

async function networkOf(
  file: string,
  { flags, seed, durationUs, systems, terminal }: Asked,
): Promise<SoakRequest['networks'][number]> {
  const refused = (problems: readonly Problem[]): CommandRefused =>
    new CommandRefused(problems.map(problemText).join('\n'));
  const loaded = await loadScenario({
    file,
    seed,
    systems,
    overrides: flags.set,
    variables: terminal.environment,
    world: 'tcp',
    ...refuseForeignCode(file),
  });
  if (loaded.kind === 'refused') throw refused(loaded.problems);
  for (const note of loaded.notes) terminal.words(note);
  const { scenario, registry } = loaded;
  const [refusal] = liveRefusals(scenario, registry.adversaries, registry.roles);
  if (refusal !== undefined) throw new CommandRefused(`${file}: ${refusal}`);
  const work = workOf(loaded, flags.work);
  if (work.length === 0) {
    const advice = 'name an observation that its work records, by --work KIND or by "sometimes: KIND" under expect';
    throw new CommandRefused(
      `${file}: a network that stands still is flat too, so a soak must see its progress; ${advice}`,
    );
  }
  for (const note of unappliedKeyNotes(loaded, 'soak')) terminal.words(note);
  for (const { property } of registry.properties.values()) {
    if (rolesReadBy(property).length > 0) terminal.words(`"${property.name}" is not judged: a soak records no states.`);
  }
  const reading = { fresh: true, signal: terminal.interrupted, tell: terminal.words };
  const data = await readDataFiles(scenario, registry, loaded.place, dataFoldersOf(terminal.environment), reading);
  if (data.kind === 'refused') throw refused(data.problems);
  const { faultEvery = defaultFaultEveryUs } = flags;
  const drawn = faultEvery === 'off' ? [] : drawSoakFaults({ ...scenario, seed }, registry, durationUs, faultEvery);
  const [missingSignal] = drawn.flatMap(({ effect }) => describeMissingSignal(effect) ?? []);
  if (missingSignal !== undefined) {
    throw new CommandRefused(`a soak pauses nodes and cuts their power: ${missingSignal}, or pass --fault-every off`);
  }
  // The soak alone decides the duration, but a stored scenario is valid only if its faults lie within its limit.
  const soaked = {
    ...scenario,
    faults: [...scenario.faults, ...drawn],
    ...(scenario.calls && { calls: withDuration(scenario.calls, loaded, durationUs) }),
    virtualTimeMaxUs: Math.max(scenario.virtualTimeMaxUs, durationUs),
  };
  return {
    file,
    registry,
    work,
    files: data.files,
    scenario: withoutEnding(soaked, registry, work[0]!, terminal.words),
  };
}

/** A soak never settles, so it leaves out `finally` and the properties that need it. It expects its `work` instead. */
function withoutEnding(
  scenario: ResolvedScenario,
  registry: Registry,
  work: string,
  tell: (words: string) => void,
): ResolvedScenario {
  const { calls, ...rest } = scenario;
  const expect = scenario.expect.filter((line) => ('measure' in line ? !line.isAtEnd : !needsEnding([line], registry)));
  if (calls?.ending === undefined && expect.length === scenario.expect.length) return scenario;
  for (const line of scenario.expect.filter((one) => !expect.includes(one))) {
    const name = 'phrase' in line ? line.phrase : measureWords(line.measure, line);
    tell(`"${name}" is not judged: a soak never settles.`);
  }

  if (calls !== undefined) {
    const { ending: _, ...plan } = calls;
    if (hasOrdinaryCalls(plan)) return { ...rest, expect, calls: plan };
  }
  const expectsWork = expect.some(({ kind }) => kind === 'sometimes' || kind === 'eventually');
  return { ...rest, expect: expectsWork ? expect : [...expect, { kind: 'sometimes', phrase: work }] };
}

/** A workload that states no end lasts for the whole soak. */
function withDuration(plan: CallPlan, { words, registry }: LoadedScenario, durationUs: number): CallPlan {
  const written = [words[youngerKey('workload', registry)]].flat();
  const workloads = plan.workloads.map((workload, index) => {
    const keys = Object.keys(written[index] ?? {});
    if (keys.includes('calls') || keys.includes('until')) return workload;
    return { ...workload, untilUs: Math.max(workload.untilUs ?? 0, durationUs) };
  });
  return { ...plan, workloads, endsAfterUs: null };
}

/**
 * The observations that show a network's progress: those of `--work`, else the answers to a workload, else those under
 * `sometimes`, else the ends of rounds.
 */
function workOf({ scenario, registry }: LoadedScenario, given: readonly string[]): string[] {
  const expected = scenario.expect.flatMap((one) => (one.kind === 'sometimes' && 'phrase' in one ? [one.phrase] : []));
  const rounds = registry.systems
    .filter(({ roles }) => roles.some(({ name }) => name in scenario.nodes))
    .flatMap((one) => one.progress?.closed ?? []);
  const recorded = [given, expected, rounds].map((kinds) =>
    [...new Set(kinds)].filter((kind) => registry.records.has(kind)),
  );
  if (recorded[0]?.length === 0 && (scenario.calls?.workloads.length ?? 0) > 0) return [endedKind];
  return recorded.find((kinds) => kinds.length > 0) ?? [];
}

/** Prints a line after each twenty-fourth of the soak, and at once when a network ends. */
function progressOf({ durationUs, terminal }: Asked): (line: SoakLine) => void {
  const residentBytes = new Map<string, number>();
  let begunAt = 0;
  let shown = 0;
  return (line) => {
    if (line.kind === 'begun') {
      begunAt = line.at;
      terminal.words(`The nodes started in ${Math.round(line.at / 1e6)} s.`);
    } else if (line.kind === 'network-ended') {
      terminal.words(
        `${line.network} has ended: ${line.how === 'crashed' ? `${line.node} crashed: ${line.words}` : 'its work is done'}`,
      );
    } else if (line.kind === 'node') {
      residentBytes.set(`${line.network} ${line.node}`, line.residentBytes);
    } else if (line.kind === 'supervisor' && (line.at - begunAt) * 24 >= (shown + 1) * durationUs) {
      shown += 1;
      const mebibytes = Math.round([...residentBytes.values()].reduce((sum, bytes) => sum + bytes, 0) / 1_048_576);
      const minutes = ((line.at - begunAt) / 6e7).toFixed(1);
      terminal.words(
        `${minutes} min: ${counted(residentBytes.size, 'node')} answered, with ${mebibytes} MiB of memory.`,
      );
      residentBytes.clear();
    }
  };
}
