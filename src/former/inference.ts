/** The parts of inference, with the form of a step that earlier programs pass. */
import * as chart from '../actors/inference/chart.ts';
import * as operations from '../actors/inference/client-operations.ts';
import * as requests from '../actors/inference/client-requests.ts';
import * as seats from '../actors/inference/client-seats.ts';
import * as clientState from '../actors/inference/client-state.ts';
import * as steps from '../actors/inference/client-steps.ts';
import * as placement from '../actors/inference/placement.ts';
import * as receiptsClient from '../actors/inference/receipts/client.ts';
import * as receiptsServer from '../actors/inference/receipts/server.ts';
import * as receiptsSettling from '../actors/inference/receipts/settling.ts';
import type { Server } from '../actors/inference/server-state.ts';
import * as batches from '../actors/inference/server-steps.ts';
import { observe, type IssuedCommand } from '../authoring/actors/define.ts';
import type { AnyPart } from '../authoring/actors/parts.ts';
import type { Dice } from '../kernel/draws.ts';
import { Step } from '../kernel/step.ts';
import type { Micros } from '../kernel/time.ts';
import type { InferenceObservations } from '../protocols/inference/observations.ts';
import type { Terms } from '../protocols/inference/receipts/step.ts';
import { Turn as ReceiptsTurn } from './receipts.ts';

export interface Turn<State> {
  readonly node: State;
  readonly commands: IssuedCommand[];
  readonly now: Micros;
  readonly dice: Dice;
}

export type ClientTurn = Turn<clientState.Client>;
export type ServerTurn = Turn<Server>;

interface PartOn<Taken, State> {
  readonly on?: Readonly<Record<string, (turn: Taken, event: never) => void>>;
  readonly settle?: (turn: Taken) => void;
  readonly dueAt?: (node: State) => Micros;
  readonly wake?: (turn: Taken) => void;
}

export type Part<State> = PartOn<Turn<State>, State>;

function withTurn<State extends object, Rest extends unknown[], Result>(
  take: (step: chart.InferenceStep<State>, ...rest: Rest) => Result,
) {
  return ({ node, commands, now, dice }: Turn<State>, ...rest: Rest): Result =>
    take(new Step(node, { mono: now, dice }, commands), ...rest);
}

/** The same part, for another form of a step. */
function converted<From, To, State>(part: PartOn<To, State>, convert: (given: From) => To): PartOn<From, State> {
  const handlers = Object.entries(part.on ?? {}).map(([type, handler]) => [
    type,
    (given: From, event: never) => handler(convert(given), event),
  ]);
  return {
    on: Object.fromEntries(handlers),
    settle: (given) => part.settle?.(convert(given)),
    dueAt: (state) => part.dueAt?.(state) ?? Infinity,
    wake: (given) => part.wake?.(convert(given)),
  };
}

const formerPart = <State extends object>(part: AnyPart<chart.InferenceStep<State>>): Part<State> =>
  converted(
    part,
    withTurn((step: chart.InferenceStep<State>) => step),
  );

export function machineOf<State extends object>(
  given: Omit<chart.Chart<State>, 'parts'> & { readonly parts: readonly Part<State>[] },
) {
  // Parts of this form arm no timers, so the list holds only what a turn's may hold.
  const turnOf = ({ state, commands, mono, dice }: chart.InferenceStep<State>): Turn<State> => ({
    node: state,
    commands: commands as IssuedCommand[],
    now: mono,
    dice,
  });
  return chart.machineOf<State>({ ...given, parts: given.parts.map((part) => converted(part, turnOf)) });
}

export function note<Kind extends keyof InferenceObservations>(
  turn: Turn<unknown>,
  kind: Kind,
  data: InferenceObservations[Kind],
): void {
  turn.commands.push(observe(kind, data));
}

export function withReceipts<State extends { readonly terms: Terms }, Result>(
  { node, now, commands }: Turn<{ receipts: State }>,
  take: (turn: ReceiptsTurn<State>) => Result,
): Result {
  const turn = new ReceiptsTurn(node.receipts, now);
  const result = take(turn);
  node.receipts = turn.state;
  commands.push(...turn.commands);
  return result;
}

export const clientOperations = formerPart(operations.clientOperations);

export const begin = withTurn(requests.begin);
export const endRequest = withTurn(requests.endRequest);
export const clientRequests = formerPart(requests.clientRequests);

export const learn = withTurn(seats.learn);
export const doubtServer = withTurn(seats.doubtServer);
export const routeOf = withTurn(seats.routeOf);
export const closeSeat = withTurn(seats.closeSeat);
export const dismiss = withTurn(seats.dismiss);
export const deferYoungest = withTurn(seats.deferYoungest);
export const dismissEverywhere = withTurn(seats.dismissEverywhere);
export const convict = withTurn(seats.convict);
export const staff = withTurn(seats.staff);

export const nextName = withTurn(clientState.nextName);

export const sendSteps = withTurn(steps.sendSteps);
export const relieve = withTurn(steps.relieve);
export const clientSteps = formerPart(steps.clientSteps);

export const clientPlacement = formerPart(placement.clientPlacement);
export const serverPlacement = formerPart(placement.serverPlacement);

export const noteAnswer = withTurn(receiptsClient.noteAnswer);
export const noteConviction = withTurn(receiptsClient.noteConviction);
export const noteEnd = withTurn(receiptsClient.noteEnd);
export const clientReceipts = formerPart(receiptsClient.clientReceipts);

export const admitsClient = withTurn(receiptsServer.admitsClient);
export const chargeStep = withTurn(receiptsServer.chargeStep);
export const serverReceipts = formerPart(receiptsServer.serverReceipts);

export const serverSettling = formerPart(receiptsSettling.serverSettling);

export const serverSteps = formerPart(batches.serverSteps);
