/**
 * Steps an adversary. It runs one or two copies of its role's honest chart, and may change their inputs and commands.
 *
 * Like any actor it is a pure function, (state, input) → (state, commands), so its journal can be replayed. The second
 * copy, its twin, has its own dice, and its own timers, tasks and records under a prefix. Both copies share one
 * identity on the network, and one vault.
 */
import {
  ownPrefix,
  type EventForCopy,
  type AdversaryReaction,
  type AdversaryWrapping,
} from '../authoring/actors/adversaries/define.ts';
import type { IssuedCommand, RoleDefinition } from '../authoring/actors/define.ts';
import { assert } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { Input, InputEvent, StartInput } from '../kernel/contract.ts';
import { expand, type Dice } from '../kernel/draws.ts';
import { persistSnapshot, limitMicrosteps, reviveSnapshot, startStep, step, type ChartStepResult } from './step.ts';
import type { ChartSnapshot, HostedCommand } from './stepper/stepper.ts';

export interface AdversaryState {
  readonly copies: readonly ChartSnapshot[];
  readonly memory: Value;
}

export interface AdversaryStep {
  readonly state: AdversaryState;
  readonly commands: readonly HostedCommand[];
}

/** Marks timers, tasks and records of the second copy. */
const twinPrefix = 'twin/';

/** The dice of the second copy: its outcomes must differ from those of the first one. */
function diceOf(dice: Dice, copy: number): Dice {
  if (copy === 0) return dice;
  const word = expand(dice, 'twin');
  return word(0) * 2_097_152 + (word(1) >>> 11); // 53 bits, as the host stamps them
}

export class AdversaryActor {
  readonly #role: RoleDefinition;
  readonly #wrapping: AdversaryWrapping;

  constructor(role: RoleDefinition, wrapping: AdversaryWrapping) {
    this.#role = role;
    this.#wrapping = wrapping;
    limitMicrosteps(role.machine);
  }

  /** Every copy takes its first step. */
  start(input: StartInput): AdversaryStep {
    const { definition, options, liars, honest } = this.#wrapping;
    const commands: HostedCommand[] = [];
    let memory = definition.start({ ...input, options, liars, honest });
    const copies = Array.from({ length: definition.copies }, (_, copy) => {
      const { snapshot, commands: wanted } = startStep(this.#role, { ...input, dice: diceOf(input.dice, copy) });
      memory = this.#interceptCommands(memory, wanted, copy, input, commands);
      return snapshot;
    });
    return { state: { copies, memory }, commands };
  }

  /**
   * Handles one input. It either concerns the adversary alone, or goes to the copies after the adversary has seen it.
   */
  step(node: string, state: AdversaryState, input: Input): AdversaryStep {
    const { definition } = this.#wrapping;
    const turn = new AdversaryTurn(state);
    if (concernsAdversaryAlone(input.event)) {
      const noticed = definition.notice?.(state.memory, input.event, input) ?? {};
      turn.take(noticed);
      for (const given of noticed.give ?? []) this.#stepCopy(node, turn, given, input);
    } else {
      for (const given of routeToCopies(input.event, definition.copies)) {
        const heard: AdversaryReaction<Value> = definition.hear?.(turn.memory, given, input) ?? {};
        turn.take(heard);
        for (const one of heard.give ?? [given]) this.#stepCopy(node, turn, one, input);
      }
    }
    return { state: { copies: turn.copies, memory: turn.memory }, commands: turn.commands };
  }

  #stepCopy(node: string, turn: AdversaryTurn, { copy, event }: EventForCopy, input: Input): void {
    const before = turn.copies[copy];
    assert(before !== undefined, () => `the adversary ${this.#wrapping.definition.name} has no copy ${copy}`);
    const result: ChartStepResult = step(this.#role, node, before, { ...input, dice: diceOf(input.dice, copy), event });
    turn.copies[copy] = result.snapshot;
    turn.memory = this.#interceptCommands(turn.memory, result.commands, copy, input, turn.commands);
  }

  /** Lets the adversary replace each command of a copy, and appends the results to `issued`. Returns its new memory. */
  #interceptCommands(
    memory: Value,
    wanted: readonly HostedCommand[],
    copy: number,
    stamp: StartInput | Input,
    issued: HostedCommand[],
  ): Value {
    const { speak } = this.#wrapping.definition;
    let after = memory;
    for (const command of wanted) {
      const turn = isIssued(command) ? speak?.(after, command, copy, stamp) : undefined;
      if (turn?.memory !== undefined) after = turn.memory;
      for (const one of turn?.say ?? [command]) issued.push(copy === 0 ? one : withTwinNames(one));
    }
    return after;
  }

  persist({ copies, memory }: AdversaryState): Value {
    return { copies: copies.map((copy) => persistSnapshot(this.#role, copy)), memory };
  }

  revive(persisted: Value): AdversaryState {
    const { copies, memory } = persisted as { readonly copies: readonly Value[]; readonly memory: Value };
    return { copies: copies.map((copy) => reviveSnapshot(this.#role, copy)), memory };
  }
}

/** A step in progress. */
class AdversaryTurn {
  readonly copies: ChartSnapshot[];
  memory: Value;
  readonly commands: HostedCommand[] = [];

  constructor({ copies, memory }: AdversaryState) {
    this.copies = [...copies];
    this.memory = memory;
  }

  take({ memory, say }: AdversaryReaction<Value>): void {
    if (memory !== undefined) this.memory = memory;
    this.commands.push(...(say ?? []));
  }
}

/** Commands that an adversary may change; chart timers are excluded. */
function isIssued(command: HostedCommand): command is IssuedCommand {
  return command.type !== 'arm' && command.type !== 'cancel' && command.type !== 'act';
}

const isOfVault = ({ type }: InputEvent): boolean => type === 'vaultDone' || type === 'vaultRefused';
const isOwnTicket = (ticket: Value | undefined): boolean => typeof ticket === 'string' && ticket.startsWith(ownPrefix);

/** Whether an event concerns the adversary alone. */
function concernsAdversaryAlone(event: InputEvent): boolean {
  if (event.type === 'overheard' || event.type.startsWith(ownPrefix)) return true;
  if (isOfVault(event)) return isOwnTicket(event['ticket']);
  return (event.type === 'computed' || event.type === 'computeFailed') && String(event['key']).startsWith(ownPrefix);
}

/** Prefixes a name for the second copy; the adversary's own requests already have distinct names. */
function twinName(name: string): string {
  return name.startsWith(ownPrefix) ? name : twinPrefix + name;
}

/** A command of the second copy, with its names prefixed. */
function withTwinNames(command: HostedCommand): HostedCommand {
  switch (command.type) {
    case 'arm':
      return { ...command, id: twinName(command.id), event: twinName(command.event) };
    case 'cancel':
      return { ...command, id: twinName(command.id) };
    case 'compute':
      return { ...command, key: twinName(command.key) };
    case 'save': {
      const changes = command.changes?.map(([key, value]) => [twinName(key), value] as const);
      return { ...command, key: twinName(command.key), ...(changes && { changes }) };
    }
    case 'vault':
      return isOwnTicket(command.ticket) ? command : { ...command, ticket: { [twinPrefix]: command.ticket } };
    default:
      return command;
  }
}

/** Answers of the host that name what was asked for. */
const answers: ReadonlySet<string> = new Set(['computed', 'computeFailed', 'saved', 'saveFailed']);

/** Which copies an event is for, in the form that each of them knows. */
function routeToCopies(event: InputEvent, copies: 1 | 2): readonly EventForCopy[] {
  if (copies === 1) return [{ copy: 0, event }];
  if (event.type.startsWith(twinPrefix)) {
    return [{ copy: 1, event: { ...event, type: event.type.slice(twinPrefix.length) } }];
  }
  if (event.type.startsWith('xstate.after')) return [{ copy: 0, event }];
  if (event.type === 'operation') return [{ copy: 0, event }];
  if (isOfVault(event)) {
    const ticket = (event['ticket'] as ValueMap | null)?.[twinPrefix];
    return [ticket === undefined ? { copy: 0, event } : { copy: 1, event: { ...event, ticket } }];
  }
  if (answers.has(event.type)) {
    const key = String(event['key']);
    if (!key.startsWith(twinPrefix)) return [{ copy: 0, event }];
    return [{ copy: 1, event: { ...event, key: key.slice(twinPrefix.length) } }];
  }
  if (event.type === 'restored') return [0, 1].map((copy) => ({ copy, event: restoredOf(event, copy) }));
  return [0, 1].map((copy) => ({ copy, event }));
}

/** What one copy finds on the disk that both write to. */
function restoredOf(event: InputEvent, copy: number): InputEvent {
  const isItsKey = (key: string): boolean => key.startsWith(twinPrefix) === (copy === 1);
  const ownName = (key: string): string => (copy === 1 ? key.slice(twinPrefix.length) : key);
  const records = Object.entries(event['records'] as ValueMap).filter(([key]) => isItsKey(key));
  const damaged = (event['damaged'] as readonly string[]).filter(isItsKey).map(ownName);
  return { ...event, records: Object.fromEntries(records.map(([key, value]) => [ownName(key), value])), damaged };
}
