/**
 * How a server computes layer steps. Those that arrive during one batch form the next, so requests join and leave
 * between tokens (continuous batching: G.-I. Yu et al., "Orca", OSDI 2022).
 *
 * Three things are called a step. A `LayerStep` (`layerStep`, `job.step`) is a client's request to pass some tokens
 * through the layers `from` to `to`. The field `step` of a message or session is the number of such a request. The
 * parameter `step` is the actor's own step, as in every role (kernel/step.ts).
 */
import type { EventOf } from '../../authoring/actors/step-actions.ts';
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
import type { InferencePart } from './chart.ts';
import { admitsClient, chargeStep } from './receipts/server.ts';
import type { Job, Server, ServerStep, Session } from './server-state.ts';

const batchKey = ({ batches }: Server): string => `batch ${batches}`;

const sessionOf = ({ sessions }: Server, client: NodeId, id: string): Session | undefined =>
  sessions.find((session) => session.id === id && session.client === client);

function putSession(step: ServerStep, session: Session): void {
  const others = step.state.sessions.filter(({ client, id }) => id !== session.id || client !== session.client);
  step.set({ sessions: [...others, session] });
}

function closeSessions(step: ServerStep, isClosed: (session: Session) => boolean): void {
  const { state } = step;
  step.set({ sessions: state.sessions.filter((session) => !isClosed(session)) });
  step.set({ queue: state.queue.filter((job) => sessionOf(state, job.client, job.step.session) !== undefined) });
}

/** A refusal ends the session. */
function refuse(step: ServerStep, client: NodeId, { session, step: number }: LayerStep, reason: RefusalReason): void {
  closeSessions(step, (each) => each.client === client && each.id === session);
  step.send(client, { kind: 'LayerStepRefused', session, step: number, reason });
  step.reject(reason, { client });
}

function holdsLayers({ placement }: Server, { from, to }: LayerStep): boolean {
  const span = servedSpan(placement);
  return span !== null && span.from <= from && to <= span.to;
}

/** Whether the session fits beside the others, with `tokens` in each of its layers. */
function hasRoom({ sessions, options }: Server, client: NodeId, layerStep: LayerStep, tokens: number): boolean {
  const others = sessions.filter((session) => session.id !== layerStep.session || session.client !== client);
  const overlapping = others.filter(({ from, to }) => from < layerStep.to && layerStep.from < to);
  return (
    others.length < options.sessions &&
    others.filter((session) => session.client === client).length < options.sessionsPerClient &&
    overlapping.reduce((sum, session) => sum + session.tokens, tokens) <= options.cacheTokens
  );
}

function reasonToRefuse(
  server: Server,
  { client, step: layerStep, count }: Job,
  session: Session | undefined,
): RefusalReason | null {
  const { digest, shape } = server.options.manifest;
  if (layerStep.model !== digest) return 'otherModel';
  if (!holdsLayers(server, layerStep)) return 'notHeld';
  if (session === undefined && layerStep.position > 0) return 'unknownSession';
  // Only the last layer can draw tokens, and it draws at most one after each new position.
  const drawsMax = layerStep.to === layerCount(shape) ? count : 0;
  const fits = count > 0 && count <= stepTokensOf(shape) && layerStep.position + count <= shape.contextTokens;
  const isSound = fits && layerStep.from < layerStep.to && (layerStep.draw?.last ?? 0) <= drawsMax;
  if (!isSound || (session !== undefined && (session.from !== layerStep.from || session.to !== layerStep.to))) {
    return 'badStep';
  }
  return hasRoom(server, client, layerStep, layerStep.position + count) ? null : 'full';
}

function takeLayerStep(
  step: ServerStep,
  { from: client, message: layerStep }: EventOf<'LayerStep', InferenceMessage>,
): void {
  const { state } = step;
  const session = sessionOf(state, client, layerStep.session);
  // A repeated or late request is not computed again. It only shows that the client is still there.
  if (session !== undefined && layerStep.step <= session.step) {
    if (layerStep.step === session.step && session.result !== null) step.send(client, session.result);
    return putSession(step, { ...session, heardAt: step.mono });
  }
  const count = positionsIn(state.options.manifest.shape, layerStep, layerStep.from === 0) ?? 0;
  const job = { client, step: layerStep, count };
  const reason = reasonToRefuse(state, job, session) ?? (admitsClient(step, client) ? null : 'noCredit');
  if (reason !== null) return refuse(step, client, layerStep, reason);
  const { session: id, from, to, position } = layerStep;
  const past = session?.past ?? null;
  putSession(step, {
    client,
    id,
    from,
    to,
    step: layerStep.step,
    tokens: position + job.count,
    past,
    result: null,
    heardAt: step.mono,
  });
  step.set({ queue: [...state.queue.filter((other) => other.step.session !== id || other.client !== client), job] });
}

function requestOf(server: Server, { client, step: layerStep }: Job): StepRequest {
  const { from, position, prefix, tokens, activations, draw } = layerStep;
  const { past } = sessionOf(server, client, layerStep.session)!;
  return {
    past,
    position,
    prefix,
    input: from === 0 ? { tokens } : { activations },
    ...(draw === null ? {} : { draw }),
  };
}

/** A batch is the first step of the queue, and those of the same layers that fit beside it. */
function beginBatch(step: ServerStep): void {
  const { state } = step;
  if (state.batch.length > 0) return;
  for (const { client, step: layerStep } of state.queue) {
    if (!holdsLayers(state, layerStep)) refuse(step, client, layerStep, 'notHeld');
  }
  if (state.queue.length === 0) return;
  const { from, to } = state.queue[0]!.step;
  let tokens = 0;
  const batch = state.queue.filter(({ step: layerStep, count }) => {
    const fits =
      layerStep.from === from && layerStep.to === to && (tokens === 0 || tokens + count <= state.options.batchTokens);
    if (fits) tokens += count;
    return fits;
  });
  step.set({ batch, queue: state.queue.filter((job) => !batch.includes(job)), batches: state.batches + 1 });
  const span = spanWeights(state.options.manifest, from, to);
  const requests = batch.map((job) => requestOf(state, job));
  step.compute('inference/forward', batchKey(state), { span, requests, inlineBytesMax: stepBytesMax });
  if (requests.length > 1) step.observe('inference-batch', { from, to, steps: requests.length, tokens });
}

function answerLayerStep(
  step: ServerStep,
  { client, step: layerStep, count }: Job,
  session: Session,
  { past, tokens, activations }: StepResult,
): void {
  // A step fits into a frame, so none of its activations is a blob.
  const result: LayerStepDone = {
    kind: 'LayerStepDone',
    session: session.id,
    step: layerStep.step,
    tokens,
    activations: activations as Chunks,
  };
  putSession(step, { ...session, past, result, heardAt: step.mono });
  step.send(client, result);
  chargeStep(step, client, layerStep, count, result);
}

/** `steps` is null if the task failed. */
function endBatch(step: ServerStep, key: string, steps: ForwardResult['steps'] | null): void {
  const { state } = step;
  if (key !== batchKey(state)) return;
  for (const [index, job] of state.batch.entries()) {
    const session = sessionOf(state, job.client, job.step.session);
    const result = steps?.[index];
    // The client may have closed the session or rolled it back meanwhile.
    if (session?.step !== job.step.step) continue;
    if (result === undefined || 'refused' in result) {
      refuse(step, job.client, job.step, result === undefined ? 'failed' : 'badStep');
    } else answerLayerStep(step, job, session, result);
  }
  // Clients take turns, so that one with many sessions delays the others by one batch.
  const wasFirst = ({ client }: Job): boolean => client === state.batch[0]?.client;
  step.set({ queue: [...state.queue.filter((job) => !wasFirst(job)), ...state.queue.filter(wasFirst)], batch: [] });
}

function expire(step: ServerStep): void {
  const isSilent = ({ heardAt }: Session): boolean => heardAt + step.state.options.sessionTimeout <= step.mono;
  for (const { client } of step.state.sessions.filter(isSilent)) step.observe('inference-session-expired', { client });
  closeSessions(step, isSilent);
}

export const serverSteps: InferencePart<Server, InferenceMessage> = {
  on: {
    LayerStep: takeLayerStep,
    LayerSessionClosed: (step, { from, message }) =>
      closeSessions(step, ({ client, id }) => client === from && id === message.session),
    linkDown: (step, { peer }) => closeSessions(step, ({ client }) => client === peer),
    computed: (step, { key, result }) => endBatch(step, key, (result as ForwardResult | null)?.steps ?? null),
    computeFailed: (step, { key }) => endBatch(step, key, null),
  },
  settle: beginBatch,
  dueAt: ({ sessions, options }) => Math.min(...sessions.map(({ heardAt }) => heardAt)) + options.sessionTimeout,
  wake: expire,
};
