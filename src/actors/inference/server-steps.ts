/**
 * How a server computes steps. Those that arrive during one batch form the next, so requests join and leave between
 * tokens (continuous batching: G.-I. Yu et al., "Orca", OSDI 2022).
 */
import type { NodeId } from '../../kernel/ids.ts';
import { spanWeights } from '../../ml/transformer/manifest.ts';
import { layerCount } from '../../ml/transformer/shape.ts';
import type { ForwardResult, StepRequest, StepResult } from '../../ml/transformer/task-inputs.ts';
import {
  stepBytesMax,
  type Chunks,
  type InferenceMessage,
  type LayerStep,
  type LayerStepDone,
  type RefusalReason,
} from '../../protocols/inference/messages.ts';
import { positionsIn, stepTokensOf } from '../../protocols/inference/payloads.ts';
import { servedSpan } from '../../protocols/inference/placement/placement.ts';
import { compute, reject, send, type RoleEvent } from '../define.ts';
import { admitsClient, chargeStep } from './receipts/server.ts';
import type { Job, Server, ServerTurn, Session } from './server-state.ts';
import { note, type Part } from './turn.ts';

type Happened<Type> = Extract<RoleEvent<InferenceMessage>, { readonly type: Type }>;

const batchKey = ({ batches }: Server): string => `batch ${batches}`;

const sessionOf = ({ sessions }: Server, client: NodeId, id: string): Session | undefined =>
  sessions.find((session) => session.id === id && session.client === client);

function keep({ node }: ServerTurn, session: Session): void {
  node.sessions = [
    ...node.sessions.filter(({ client, id }) => id !== session.id || client !== session.client),
    session,
  ];
}

function close({ node }: ServerTurn, isClosed: (session: Session) => boolean): void {
  node.sessions = node.sessions.filter((session) => !isClosed(session));
  node.queue = node.queue.filter(({ client, step }) => sessionOf(node, client, step.session) !== undefined);
}

/** A refusal ends the session. */
function refuse(turn: ServerTurn, client: NodeId, { session, step }: LayerStep, reason: RefusalReason): void {
  close(turn, (each) => each.client === client && each.id === session);
  turn.commands.push(send(client, { kind: 'LayerStepRefused', session, step, reason }), reject(reason, { client }));
}

function isHeld({ placement }: Server, { from, to }: LayerStep): boolean {
  const span = servedSpan(placement);
  return span !== null && span.from <= from && to <= span.to;
}

/** Whether the session fits beside the others, with `tokens` in each of its layers. */
function hasRoom({ sessions, options }: Server, client: NodeId, step: LayerStep, tokens: number): boolean {
  const others = sessions.filter((session) => session.id !== step.session || session.client !== client);
  const overlapping = others.filter(({ from, to }) => from < step.to && step.from < to);
  return (
    others.length < options.sessions &&
    others.filter((session) => session.client === client).length < options.sessionsPerClient &&
    overlapping.reduce((sum, session) => sum + session.tokens, tokens) <= options.cacheTokens
  );
}

function reasonToRefuse(
  server: Server,
  { client, step, count }: Job,
  session: Session | undefined,
): RefusalReason | null {
  const { digest, shape } = server.options.manifest;
  if (step.model !== digest) return 'otherModel';
  if (!isHeld(server, step)) return 'notHeld';
  if (session === undefined && step.position > 0) return 'unknownSession';
  const mostDrawn = step.to === layerCount(shape) ? count : 0;
  const fits = count > 0 && count <= stepTokensOf(shape) && step.position + count <= shape.contextTokens;
  const isSound = fits && step.from < step.to && (step.draw?.last ?? 0) <= mostDrawn;
  if (!isSound || (session !== undefined && (session.from !== step.from || session.to !== step.to))) return 'badStep';
  return hasRoom(server, client, step, step.position + count) ? null : 'full';
}

function takeStep(turn: ServerTurn, { from: client, message: step }: Happened<'LayerStep'>): void {
  const { node, now } = turn;
  const session = sessionOf(node, client, step.session);
  if (session !== undefined && step.step <= session.step) {
    if (step.step === session.step && session.result !== null) turn.commands.push(send(client, session.result));
    return keep(turn, { ...session, heardAt: now });
  }
  const job = { client, step, count: positionsIn(node.options.manifest.shape, step, step.from === 0) ?? 0 };
  const reason = reasonToRefuse(node, job, session) ?? (admitsClient(turn, client) ? null : 'noCredit');
  if (reason !== null) return refuse(turn, client, step, reason);
  const { session: id, from, to, position } = step;
  const past = session?.past ?? null;
  keep(turn, { client, id, from, to, step: step.step, tokens: position + job.count, past, result: null, heardAt: now });
  node.queue = [...node.queue.filter((other) => other.step.session !== id || other.client !== client), job];
}

function requestOf(server: Server, { client, step }: Job): StepRequest {
  const { from, position, prefix, tokens, activations, draw } = step;
  const { past } = sessionOf(server, client, step.session)!;
  return {
    past,
    position,
    prefix,
    input: from === 0 ? { tokens } : { activations },
    ...(draw === null ? {} : { draw }),
  };
}

/** A batch is the first step of the queue, and those of the same layers that fit beside it. */
function beginBatch(turn: ServerTurn): void {
  const { node } = turn;
  if (node.batch.length > 0) return;
  for (const { client, step } of node.queue) if (!isHeld(node, step)) refuse(turn, client, step, 'notHeld');
  if (node.queue.length === 0) return;
  const { from, to } = node.queue[0]!.step;
  let tokens = 0;
  node.batch = node.queue.filter(({ step, count }) => {
    const fits = step.from === from && step.to === to && (tokens === 0 || tokens + count <= node.options.batchTokens);
    if (fits) tokens += count;
    return fits;
  });
  node.queue = node.queue.filter((job) => !node.batch.includes(job));
  node.batches += 1;
  const [span, requests] = [
    spanWeights(node.options.manifest, from, to),
    node.batch.map((job) => requestOf(node, job)),
  ];
  turn.commands.push(compute('inference/forward', batchKey(node), { span, requests, inlineBytesMax: stepBytesMax }));
  if (requests.length > 1) note(turn, 'inference-batch', { from, to, steps: requests.length, tokens });
}

function answerStep(
  turn: ServerTurn,
  { client, step, count }: Job,
  session: Session,
  { past, tokens, activations }: StepResult,
): void {
  // A step fits into a frame, so none of its activations is a blob.
  const result: LayerStepDone = {
    kind: 'LayerStepDone',
    session: session.id,
    step: step.step,
    tokens,
    activations: activations as Chunks,
  };
  keep(turn, { ...session, past, result, heardAt: turn.now });
  turn.commands.push(send(client, result));
  chargeStep(turn, client, step, count, result);
}

/** `steps` is null if the task failed. */
function endBatch(turn: ServerTurn, key: string, steps: ForwardResult['steps'] | null): void {
  const { node } = turn;
  if (key !== batchKey(node)) return;
  for (const [index, job] of node.batch.entries()) {
    const [session, result] = [sessionOf(node, job.client, job.step.session), steps?.[index]];
    // The client may have closed the session or rolled it back meanwhile.
    if (session?.step !== job.step.step) continue;
    if (result === undefined || 'refused' in result)
      refuse(turn, job.client, job.step, result === undefined ? 'failed' : 'badStep');
    else answerStep(turn, job, session, result);
  }
  // Clients take turns, so that one with many sessions delays the others by one batch.
  const wasFirst = ({ client }: Job): boolean => client === node.batch[0]?.client;
  node.queue = [...node.queue.filter((job) => !wasFirst(job)), ...node.queue.filter(wasFirst)];
  node.batch = [];
}

function expire(turn: ServerTurn): void {
  const isSilent = ({ heardAt }: Session): boolean => heardAt + turn.node.options.sessionTimeout <= turn.now;
  for (const { client } of turn.node.sessions.filter(isSilent)) note(turn, 'inference-session-expired', { client });
  close(turn, isSilent);
}

export const serverSteps: Part<Server> = {
  on: {
    LayerStep: takeStep,
    LayerSessionClosed: (turn, { from, message }: Happened<'LayerSessionClosed'>) =>
      close(turn, ({ client, id }) => client === from && id === message.session),
    linkDown: (turn, { peer }: Happened<'linkDown'>) => close(turn, ({ client }) => client === peer),
    computed: (turn, { key, result }: Happened<'computed'>) =>
      endBatch(turn, key, (result as ForwardResult | null)?.steps ?? null),
    computeFailed: (turn, { key }: Happened<'computeFailed'>) => endBatch(turn, key, null),
  },
  settle: beginBatch,
  dueAt: ({ sessions, options }) => Math.min(...sessions.map(({ heardAt }) => heardAt)) + options.sessionTimeout,
  wake: expire,
};
