/** `orrery lint-transport`. */
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import type { ClientHello } from '../../capture/hello.ts';
import { readTunnelConfiguration, type TunnelConfiguration } from '../../configuration.ts';
import { lint, lintedRoutes, rules, type RuleResult } from '../../lint/lint.ts';
import { outcomes, type Place } from '../../lint/rule.ts';
import { readTraffic } from '../../lint/traffic.ts';
import { readHellos, withInput } from './input.ts';

export interface LintFlags {
  readonly reference?: string;
  readonly date?: string;
  readonly except?: readonly string[];
  readonly json?: boolean;
}

const referencesMax = 256;

function dateOf({ date = new Date().toISOString().slice(0, 10) }: LintFlags): string {
  if (new Date(date).toJSON()?.slice(0, 10) === date) return date;
  throw new CommandRefused(`--date ${date} is not a date: write it like 2027-01-01`);
}

function exceptedIds({ except = [] }: LintFlags): Set<string> {
  const ids = except
    .flatMap((list) => list.split(','))
    .map((id) => id.trim())
    .filter((id) => id !== '');
  const known = rules.map(({ id }) => id);
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown !== undefined) {
    throw new CommandRefused(`there is no rule "${unknown}": name some of ${known.join(', ')}`);
  }
  return new Set(ids);
}

async function readReferences(file: string | undefined, terminal: Terminal): Promise<ClientHello[]> {
  const hellos: ClientHello[] = [];
  if (file === undefined) return hellos;
  await readHellos(file, terminal, (hello) => hellos.length < referencesMax && hellos.push(hello));
  if (hellos.length === 0) {
    throw new CommandRefused(`${file} holds no client hello: capture an ordinary client while it connects`);
  }
  return hellos;
}

/** Where a finding is. A key that the file leaves at its default has the line of its parent. */
function locate(place: Place | undefined, configuration: TunnelConfiguration, capture: string | undefined) {
  if (place === undefined) return {};
  if (typeof place === 'number') return { file: capture, packet: place };
  const {
    at: { file, line },
    path,
  } = configuration.placeOf(place);
  return { file, line, key: path };
}

type Located = Omit<RuleResult, 'findings'> & {
  readonly excepted: boolean;
  readonly findings: readonly (Omit<RuleResult['findings'][number], 'place'> & ReturnType<typeof locate>)[];
};

function* linesOf({ id, source, demands, outcome, excepted, findings }: Located): Generator<string> {
  const head = `${(outcome === 'fail' && excepted ? 'fail, excepted' : outcome).padEnd(14)}  ${id}`;
  if (outcome === 'not applicable') return yield `${head}: ${findings.map(({ evidence }) => evidence).join('; ')}`;
  yield `${head} (${source}): ${demands}`;
  for (const { outcome: own, file, line, packet, evidence, advice } of findings) {
    const place =
      own !== 'fail' || file === undefined
        ? ''
        : `${file}${packet === undefined ? `:${line ?? 1}` : `, packet ${packet}`}: `;
    yield `${' '.repeat(18)}${own === outcome ? '' : `(${own}) `}${place}${evidence}${advice === undefined ? '' : `; ${advice}`}`;
  }
}

async function lintFiles(
  file: string,
  capture: string | undefined,
  flags: LintFlags,
  terminal: Terminal,
): Promise<number> {
  const date = dateOf(flags);
  const except = exceptedIds(flags);
  const read = await readTunnelConfiguration(file);
  if (read.kind === 'refused') {
    const isUnreadable = read.problems.every(({ at }) => at.line === undefined);
    const order = isUnreadable ? '; name the configuration first, then the capture' : '';
    throw new CommandRefused(read.problems.map(problemText).join('\n') + order);
  }
  const { configuration } = read;
  const routes = lintedRoutes(configuration);
  const references = await readReferences(flags.reference, terminal);
  const traffic =
    capture === undefined
      ? undefined
      : await withInput(capture, terminal, 'name a pcap or pcapng file', (chunks) => readTraffic(chunks, routes));
  const results = lint({ configuration, routes, traffic, references, date }).map((result): Located => ({
    ...result,
    excepted: except.has(result.id),
    findings: result.findings.map(({ place, ...finding }) => ({
      ...finding,
      ...locate(place, configuration, capture),
    })),
  }));
  const isVacuous = traffic?.connections.every(({ route }) => route === undefined) ?? false;
  const gaps = [
    ...(traffic?.gaps ?? []),
    ...(isVacuous ? ['no packet belongs to a route: compare its hosts and ports with theirs'] : []),
  ];
  const verdict = isVacuous
    ? 'vacuous'
    : results.some(({ outcome, excepted }) => outcome === 'fail' && !excepted)
      ? 'fail'
      : 'pass';
  for (const gap of gaps) terminal.words(printable(`orrery: ${capture}: ${gap}`));
  const { profile, end } = configuration;
  if (flags.json === true) {
    terminal.result(
      printableJson({ lint: verdict, profile, end, date, packets: traffic?.packets ?? null, gaps, rules: results }),
    );
    return exitCodes[verdict];
  }
  for (const result of results) for (const line of linesOf(result)) terminal.result(printable(line));
  const counts = outcomes.map(
    (outcome) => `${results.filter((result) => result.outcome === outcome).length} ${outcome}`,
  );
  const excepted = results.filter((result) => result.outcome === 'fail' && result.excepted).length;
  const basis = traffic === undefined ? 'no capture' : counted(traffic.packets, 'packet');
  const exceptions = excepted === 0 ? '' : `; ${counted(excepted, 'failure')} excepted`;
  terminal.result(`${end} of profile ${profile}, ${basis}: ${counts.join(', ')}${exceptions}`);
  return exitCodes[verdict];
}

export async function lintTransport(
  file: string,
  capture: string | undefined,
  flags: LintFlags,
  terminal: Terminal,
): Promise<number> {
  try {
    return await lintFiles(file, capture, flags, terminal);
  } catch (error) {
    if (terminal.interrupted.aborted) return exitCodes.interrupted;
    throw error;
  }
}
