/** A program as a role: a chart with one state, which hands each input to the program's process. */
import { timerId } from '../authoring/actors/alarms.ts';
import { act, defineRole, roleSetup, type IssuedCommand, type RoleDefinition } from '../authoring/actors/define.ts';
import { splitInvariants } from '../authoring/actors/handlers/property.ts';
import type { InputEvent, Stamp, StartInput } from '../kernel/contract.ts';
import type { Property } from '../kernel/properties.ts';
import { asItWas } from '../kernel/storage/recovery.ts';
import { showProgramLog } from '../platform/user-logs.ts';
import { compiled } from './bundle/compiled.ts';
import { Stop } from './bundle/debugging.ts';
import { definitionsOf } from './calls/operations.ts';
import { emptyJournal, type Journal } from './journal.ts';
import { printedKindsOf } from './kinds.ts';
import { unblockEventOf } from './machine/blocking.ts';
import { fileDamage } from './machine/files/damage.ts';
import type { KnownNodes } from './machine/hosts.ts';
import { Processes } from './processes.ts';
import type { Program } from './program.ts';
import { crashKind, crashLinesIn, exitKind, linesIn, tcpProtocol, udpProtocol } from './protocol.ts';
import { restartPartsOf } from './restarts/restarter.ts';
import { firstSummary, summaryAfter, type Summary } from './summary.ts';

/** A process cannot be written down, so the snapshot holds the inputs from which it follows. */
type ProgramContext = {
  readonly self: string;
  readonly incarnation: number;
  readonly known: KnownNodes;
  readonly journal: Journal;
  readonly hasExited?: true;
  readonly processSummary: Summary;
};

const protocols = [tcpProtocol, udpProtocol];
const endKinds = new Set([exitKind, crashKind]);
const hostEvents = [
  'restored',
  'leaving',
  'saved',
  'saveFailed',
  'diskChanged',
  'dnsChanged',
  'linkDown',
  'sendRefused',
  'segmentLost',
  'operation',
];

const postgresLimits = {
  unexplored:
    'races inside transactions after their first write or row lock, within one statement, or above READ COMMITTED; ' +
    'deadlocks of transactions; serialization failures',
};

function firstContext({ self, incarnation, config }: StartInput): ProgramContext {
  return {
    self,
    incarnation,
    known: config['known'] as KnownNodes,
    journal: emptyJournal,
    processSummary: firstSummary,
  };
}

export function programRole(
  name: string,
  program: Program,
  ownTexts: readonly string[],
  properties: readonly Property[],
): RoleDefinition {
  const wakeEvent = timerId(name, 'wake');
  const processes = new Processes(program, wakeEvent);
  const stops = new Map<string, Stop>();
  const take = act<ProgramContext, InputEvent & Stamp>(({ context, event }) => {
    const stop = stops.get(context.self);
    const { journal, commands, node } =
      stop === undefined ? processes.step(context, event) : stop.around(() => processes.step(context, event));
    const processSummary = summaryAfter(context.processSummary, event, commands, node.openHandles);
    showProgramLog(() => [...linesIn(commands), ...node.takeAdvice(), ...crashLinesIn(commands)]);
    const exits = commands.some((command) => command.type === 'record' && endKinds.has(command.kind));
    // Hosts also accept timers here, which `Effects` does not promise to the authors of charts.
    return {
      wholeContext: { ...context, journal, processSummary, ...(exits && { hasExited: true }) },
      commands: commands as readonly IssuedCommand[],
    };
  });
  const kinds = protocols.flatMap(({ messages }) => messages.map(({ kind }) => kind));
  const events = [...hostEvents, ...kinds, wakeEvent, unblockEventOf(wakeEvent)];
  const on = Object.fromEntries(events.map((type) => [type, { actions: take }]));
  const machine = roleSetup<ProgramContext, InputEvent & Stamp>().createMachine({
    id: name,
    context: ({ input }) => firstContext(input),
    initial: 'running',
    states: { running: { on } },
  });
  return defineRole({
    name,
    about: `The program ${name}.`,
    machine,
    protocols,
    knows: [],
    isProgram: true,
    ...restartPartsOf(program),
    ...(program.bundle.postgres && postgresLimits),
    stopInside: (node) => void stops.set(node, new Stop(compiled(program.bundle))),
    fileDamage,
    recovery: asItWas,
    printedKinds: printedKindsOf(program, ownTexts),
    ...splitInvariants(properties),
    ...(program.options.http && { operations: definitionsOf(program.options.http) }),
    tasks: [],
    ticks: true,
    immutable: true,
  });
}
