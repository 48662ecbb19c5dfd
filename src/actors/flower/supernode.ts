/**
 * The SuperNode: it sends heartbeats, pulls one message at a time, and pushes the reply of its ClientApp.
 *
 * As in Flower, a restart loses `Context.state` and the pulled message, and keeps the files that the app wrote.
 */
import { timerId } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { present } from '../../kernel/assert.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import { Step } from '../../kernel/step.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { forgeReplyTask } from '../../protocols/flower/forge-task.ts';
import { resumptionsPerPack, type ToldReply } from '../../protocols/flower/history.ts';
import { errorCodes, heartbeatEveryUs } from '../../protocols/flower/link-state.ts';
import type { Reply } from '../../protocols/flower/messages.ts';
import { flowerOptionsOf, type FlowerOptions } from '../../protocols/flower/options.ts';
import { flowerProtocol } from '../../protocols/flower/protocol.ts';
import { usesStreams } from '../../protocols/flower/scripts.ts';
import {
  clientTask,
  settingsOf,
  type ClientInput,
  type ClientResult,
  type ClosingInput,
  type PythonFailure,
  type ScriptLife,
} from '../../protocols/flower/tasks.ts';
import { attackSupernodeByFile, supernodeAdversaries } from './adversaries.ts';
import {
  describeException,
  floorToSecond,
  observeFailure,
  whyNotLive,
  type EventOf,
  type FlowerEvent,
  type FlowerStep,
} from './step.ts';

interface NodeContext {
  readonly link: NodeId;
  readonly life: number;
  readonly options: FlowerOptions;
  readonly site: ClientInput['site'];
  /** The ClientApp's `Context.state` and files, and whether they come from an earlier life. */
  readonly appState: BlobRef | null;
  readonly hasRestarted: boolean;
  /** The serial of the last message that it pulled, and when the ServerApp pushed that. */
  readonly serial: number;
  readonly askedUs: Micros;
  /** The link's clock minus this node's. */
  readonly clockOffsetUs: Micros;
  readonly isBusy: boolean;
  /** The last reply, which is pushed again if a broken connection has lost it. */
  readonly reply: Reply | null;
  /** How often the server has restarted, as far as this node knows. */
  readonly restarts?: number;
  /** The process of a client script; null before its first message. Each of its streams counts as a `life`. */
  readonly script?: ScriptLife | null;
}

type NodeStep = FlowerStep<NodeContext>;

const stateKey = 'app-state';
const heartbeatTimer = timerId('supernode', 'heartbeat');
const sleepTimer = timerId('supernode', 'sleep');
/** A fault that strikes within this time after the start makes the node come late. */
const registerAfterUs: Micros = 600_000;
const retryAfterUs: Micros = 3_000_000;
/** Keeps an error reply within one frame. */
const reasonLengthMax = 8_000;

/** Keeps the streams of all incarnations apart. */
const streamsMax = 1_000_000;

function firstContext({ self, incarnation, config }: StartInput): NodeContext {
  const { superlink = [], supernode = [] } = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const options = flowerOptionsOf(config);
  return {
    link: present(superlink[0], 'the superlink'),
    life: usesStreams(options) ? incarnation * streamsMax : incarnation,
    options,
    site: { partition: supernode.indexOf(self), partitions: supernode.length, nodeConfig: options.nodeConfig },
    appState: null,
    hasRestarted: false,
    serial: 0,
    askedUs: 0,
    clockOffsetUs: 0,
    isBusy: false,
    reply: null,
  };
}

function begin(step: NodeStep, { records }: EventOf<'restored'>): void {
  const appState = (records[stateKey] ?? null) as BlobRef | null;
  step.set({ appState, hasRestarted: appState !== null });
  step.observe('flower-node-started', {});
  step.arm(heartbeatTimer, registerAfterUs);
}

function sendHeartbeat(step: NodeStep): void {
  const { link, life, isBusy, restarts } = step.state;
  step.send(link, { kind: 'FlowerHeartbeat', life, isBusy, ...(restarts !== undefined && { restarts }) });
  step.arm(heartbeatTimer, heartbeatEveryUs);
}

/** The link answers a heartbeat with a prompt if a frame may have been lost. */
function retrySoon(step: NodeStep): void {
  step.arm(heartbeatTimer, retryAfterUs);
}

function answerPrompt(step: NodeStep, { message }: EventOf<'FlowerPrompt'>): void {
  const { link, life, serial, isBusy } = step.state;
  if (message.life !== life || isBusy) return;

  if (message.answered < serial) pushReply(step);
  else step.send(link, { kind: 'FlowerPull', life, serial: serial + 1 });
}

function callClient(step: NodeStep, { message }: EventOf<'FlowerMessage'>): void {
  const { life, options, site, appState, hasRestarted, isBusy } = step.state;
  const { serial, nowUs, instruction } = message;
  if (message.life !== life || isBusy || serial !== step.state.serial + 1) return;

  const { round, id, type, summary } = instruction;
  step.set({ serial, askedUs: instruction.createdUs, clockOffsetUs: nowUs - step.mono, isBusy: true, reply: null });
  step.observe('flower-pulled', { round, id, type, summary });
  const seenUs = Math.max(instruction.createdUs, floorToSecond(nowUs));
  step.compute(clientTask.name, nameCall(step.state), {
    settings: settingsOf(options),
    site,
    nowUs: seenUs,
    ...(usesStreams(options) && { script: tellScript(step, seenUs, { to: '', type, content: instruction.content }) }),
    durationUs: options.clientTime,
    instruction,
    state: appState,
    hasRestarted,
  } satisfies ClientInput);
}

/**
 * The key of the current task. It includes the server's restarts, so that it differs from the key of a call that a
 * restart has cut short.
 */
function nameCall({ serial, restarts }: NodeContext): string {
  return restarts === undefined ? `message-${serial}` : `message-${restarts}-${serial}`;
}

/** Adds an event to the history of the client script, and starts that if necessary. */
function tellScript(step: NodeStep, nowUs: Micros, event: ToldReply): ScriptLife {
  const { life, appState } = step.state;
  const before = step.state.script ?? { life, files: appState, after: '', packs: [], history: [] };
  const script = { ...before, history: [...before.history, { nowUs, nodes: [], unregistered: [], replies: [event] }] };
  step.set({ script });
  return script;
}

/** The server has restarted, or has closed the stream, which a script notices once it is idle. */
function takeClose(step: NodeStep, { message: { life, restarts = 0 } }: EventOf<'FlowerClosed'>): void {
  const { options, site, isBusy, clockOffsetUs } = step.state;
  if (restarts > (step.state.restarts ?? 0)) {
    // The new run has a new `Context`. Client scripts are restarted together with their server.
    step.cancel(sleepTimer);
    step.set({
      restarts,
      script: null,
      hasRestarted: true,
      ...(options.simulation !== undefined && { appState: null }),
    });
    return connectAgain(step);
  }
  if (!usesStreams(options) || life !== step.state.life || isBusy) return;

  const script = tellScript(step, floorToSecond(step.mono + clockOffsetUs), { to: '', closed: true, content: null });
  step.set({ isBusy: true });
  step.compute(clientTask.name, nameCall(step.state), {
    settings: settingsOf(options),
    site,
    durationUs: 0,
    script,
    instruction: null,
  } satisfies ClosingInput);
}

function connectAgain(step: NodeStep, afterUs: Micros = 0): void {
  const { options, life } = step.state;
  step.set({ life: usesStreams(options) ? life + 1 : life, serial: 0, isBusy: false, reply: null });
  step.arm(heartbeatTimer, registerAfterUs + afterUs);
}

/** After an exit the node stays busy, and its heartbeats go on only to learn of a restart of the server. */
function endStream(step: NodeStep, { state, afterClose, sleptUs }: ClientResult): void {
  step.send(step.state.link, { kind: 'FlowerClosed', life: step.state.life });
  step.set({ appState: state });
  if (afterClose === 'reconnects') return connectAgain(step, sleptUs);

  step.set({ script: null });
  step.observe('flower-client-exited', {});
}

function takeResult(step: NodeStep, event: EventOf<'computed'>): void {
  if (event.key !== nameCall(step.state)) return;
  const result = event.result as ClientResult | PythonFailure;
  if ('failure' in result) return abortRun(step, result);

  if (result.exception !== undefined) {
    const isAllowed = step.state.options.clientsMayRaise;
    step.observe('flower-client-raised', { ...describeException(result.exception), isAllowed });
  }

  // Apps do not sync their files, so the reply does not wait for the disk.
  if (result.state?.blob !== step.state.appState?.blob) {
    step.save(stateKey, result.state);
    if (step.state.options.baseline === true) step.observe('flower-state-kept', {});
  }
  step.set({ hasRestarted: false });
  const { script } = step.state;
  if (script) {
    const { at: after = '', pack } = result;
    const packed = pack && { packs: [...script.packs, pack], history: script.history.slice(resumptionsPerPack) };
    step.set({ script: { ...script, after, ...packed } });
  }
  if (result.afterClose === undefined) finishCall(step, result);
  else endStream(step, result);
}

function takeFailure(step: NodeStep, { key, reason }: EventOf<'computeFailed'>): void {
  if (key !== nameCall(step.state)) return;
  if (reason === deviceFailed) replyWithCrash(step);
  else abortRun(step, { failure: { kind: 'refused', reason, traceback: [] } });
}

/** Further calls would probably fail too, and each may cost a start of Python or its whole time limit. */
function abortRun(step: NodeStep, failure: PythonFailure): void {
  observeFailure(step, failure);
  step.send(step.state.link, { kind: 'FlowerAbort' });
}

/** Replies as a SuperNode does whose ClientApp's process has died. A client script is started again. */
function replyWithCrash(step: NodeStep): void {
  if (usesStreams(step.state.options)) {
    step.set({ script: null });
    return endStream(step, {
      content: null,
      state: step.state.appState,
      afterClose: 'reconnects',
      sleptUs: retryAfterUs,
    });
  }
  const error = { code: errorCodes.clientCrashed, reason: 'ClientApp stopped responding.' };
  finishCall(step, { content: null, state: step.state.appState, error });
}

function finishCall(step: NodeStep, result: ClientResult): void {
  const { content, state, summary = '', sleptUs = 0, ttlUs = null } = result;
  const error = result.error && {
    code: result.error.code,
    reason: abridged(result.error.reason ?? '', reasonLengthMax),
  };
  const createdUs = step.mono + step.state.clockOffsetUs + sleptUs;
  step.set({ appState: state, reply: { content, error: error ?? null, createdUs, ttlUs, summary } });

  if (sleptUs > 0) step.arm(sleepTimer, sleptUs);
  else pushReply(step);
}

function pushReply(step: NodeStep): void {
  const { link, life, serial, askedUs, reply } = step.state;
  step.set({ isBusy: false });
  step.send(link, { kind: 'FlowerReply', life, serial, askedUs, reply: present(reply, 'the reply to push') });
}

const { actions } = stepActions(
  (context: NodeContext, event: FlowerEvent): NodeStep => new Step({ ...context }, event),
);

const machine = roleSetup<NodeContext, FlowerEvent>()
  .extend({
    actions: actions({
      begin,
      sendHeartbeat,
      retrySoon,
      answerPrompt,
      callClient,
      takeResult,
      takeFailure,
      takeClose,
      pushReply,
    }),
  })
  .createMachine({
    id: 'supernode',
    context: ({ input }) => firstContext(input),
    initial: 'running',
    states: {
      running: {
        on: {
          restored: { actions: 'begin' },
          linkDown: { actions: 'retrySoon' },
          sendRefused: { actions: 'retrySoon' },
          FlowerPrompt: { actions: 'answerPrompt' },
          FlowerMessage: { actions: 'callClient' },
          FlowerClosed: { actions: 'takeClose' },
          computed: { actions: 'takeResult' },
          computeFailed: { actions: 'takeFailure' },
          [heartbeatTimer]: { actions: 'sendHeartbeat' },
          [sleepTimer]: { actions: 'pushReply' },
        },
      },
    },
  });

/** The role `supernode`. */
export const supernode = defineRole({
  name: 'supernode',
  about: "Runs a Flower project's ClientApp on one partition.",
  machine,
  protocols: [flowerProtocol],
  knows: ['superlink', 'supernode'],
  tasks: [clientTask, forgeReplyTask],
  adaptedAdversaries: supernodeAdversaries,
  makeFileAdversary: attackSupernodeByFile,
  ticks: true,
  whyNotLive,
});
