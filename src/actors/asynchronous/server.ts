/**
 * The parameter server. It takes updates one by one: it checks one, and saves it in the buffer or saves the model that
 * the full buffer makes. Only then does the sender get its verdict. Evaluation runs beside that.
 */
import { repeatingWhile } from '../../authoring/actors/alarms.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import { Step } from '../../kernel/step.ts';
import { asynchronousProtocol } from '../../protocols/asynchronous/protocol.ts';
import { applyBufferTask, checkUpdateTask, readTallyTask } from '../../protocols/asynchronous/tasks.ts';
import { learnerTasks } from '../learning/learner-role.ts';
import * as ending from './server-ending.ts';
import * as sites from './server-sites.ts';
import * as serving from './serving.ts';
import type { Server } from './serving.ts';
import type { AsynchronousEvent, AsynchronousStep } from './step.ts';

type Given = { readonly context: Server; readonly event: AsynchronousEvent };

const isOf =
  (key: string) =>
  ({ event }: Given): boolean =>
    'key' in event && event.key === key;
const isOfUpdate = isOf('update');
const isLost =
  (key: string) =>
  (given: Given): boolean =>
    isOf(key)(given) && given.event.type === 'computeFailed' && given.event.reason === deviceFailed;

/** The substates of one that runs an action, and runs it again some time after it has gone to `pausing`. */
const trying = <const Action extends string>(action: Action) =>
  ({ initial: 'trying', states: { trying: { entry: action }, pausing: { after: { retry: 'trying' } } } }) as const;
const pausingIf = <const Guard extends string>(guard: Guard) =>
  ({ guard, target: '.pausing', actions: 'noteFailure' }) as const;
const fromWorkers = <const Action extends string>(action: Action) =>
  [{ guard: 'isFromWorker', actions: action }, { actions: 'rejectStranger' }] as const;
const fromSites = <const Action extends string>(action: Action) =>
  [{ guard: 'isFromSite', actions: action }, { actions: 'rejectStranger' }] as const;

const hasSites = ({ context }: Given): boolean => context.siteTable !== undefined;
const isFromWorker = ({ context, event }: Given): boolean => 'from' in event && serving.isWorker(context, event.from);

const { actions } = stepActions(
  (state: Server, event: AsynchronousEvent): AsynchronousStep<Server> => new Step({ ...state }, event),
);

const machine = roleSetup<Server, AsynchronousEvent>()
  .extend({
    delays: {
      retry: ({ context }) => periodMs(context.options.retryAfter),
      patience: ({ context }) => periodMs(context.options.patience),
      poll: ({ context }) => periodMs(sites.pollPeriodUs(context.options)),
    },
    guards: {
      isFromWorker,
      hasSites,
      isFromSite: (given) => hasSites(given) && isFromWorker(given),
      canFlush: ({ context }) => serving.canFlush(context),
      lacksSites: ({ context }) => serving.lacksSites(context),
      isPoolDue: ({ context }) => context.options.sites !== undefined && serving.isEvaluationDue(context),
      isPoolComplete: ({ context }) => sites.isPoolComplete(context),
      isEndingDue: (given) => hasSites(given) && serving.isComplete(given.context),
      hasEndedBefore: ({ context }) => context.polling?.hasEndedBefore === true,
      isSubmitted: ({ context }) => context.polling?.isSubmitted === true,
      isOfUpdate,
      isOfEvaluation: isOf('evaluation'),
      isLoadLost: isLost('load'),
      isUpdateLost: isLost('update'),
      isEvaluationLost: isLost('evaluation'),
      isRefusedTask: ({ event }) => event.type === 'computeFailed' && event.reason !== deviceFailed,
      isUnfit: (given) => isOfUpdate(given) && given.event.type === 'computed' && given.event.result !== null,
      fillsBuffer: (given) => isOfUpdate(given) && given.context.buffer.length + 1 >= given.context.options.buffer,
      isComplete: ({ context }) => serving.isComplete(context),
      isNextRefused: ({ context }) => serving.isNextRefused(context),
      hasDiverged: ({ context }) => serving.hasDiverged(context),
      hasUpdate: ({ context }) => context.inbox.length > 0,
      isEvaluationDue: ({ context }) => serving.isEvaluationDue(context),
      isLastEvaluation: (given) =>
        !hasSites(given) &&
        isOf('evaluation')(given) &&
        given.context.evaluated!.version >= given.context.options.rounds,
    },
    actions: actions({
      restore: serving.restore,
      load: serving.load,
      begin: serving.begin,
      answerRequest: serving.answerRequest,
      takeBack: serving.takeBack,
      release: serving.release,
      answerQuery: serving.answerQuery,
      receive: serving.receiveResult,
      sift: serving.sift,
      check: serving.check,
      discardChecked: serving.discardChecked,
      saveEntry: serving.saveEntry,
      keepEntry: serving.keepEntry,
      applyBuffer: serving.applyBuffer,
      holdNext: serving.holdNext,
      saveModel: serving.saveModel,
      publish: serving.publish,
      evaluate: serving.evaluateModel,
      report: serving.report,
      watch: serving.watch,
      noteFailure: ending.noteFailure,
      noteDivergence: ending.noteDivergence,
      dismiss: ending.dismiss,
      finish: ending.finish,
      dismissSender: ending.dismissSender,
      poll: serving.poll,
      hearSite: serving.hearSite,
      beginFlush: (step) => step.set({ isFlushing: true }),
      stopForLackOfSites: sites.stopForLackOfSites,
      openPool: sites.openPool,
      closePool: sites.closePool,
      saveEnding: sites.saveEnding,
      takeLateAnswer: sites.takeLateAnswer,
      rejectStranger: (step) => step.reject('notAWorker'),
    }),
  })
  .createMachine({
    id: 'parameter-server',
    context: ({ input }) => serving.serverOf(input),
    initial: 'starting',
    states: {
      starting: { on: { restored: { target: 'loading', actions: 'restore' } } },
      loading: {
        ...trying('load'),
        on: {
          computed: [
            { guard: 'hasEndedBefore', target: 'ended', actions: ['begin', 'finish'] },
            { target: 'serving', actions: 'begin' },
          ],
          computeFailed: [pausingIf('isLoadLost'), { target: 'ended', actions: 'noteFailure' }],
        },
      },
      serving: {
        type: 'parallel',
        on: {
          AssignmentRequested: fromWorkers('answerRequest'),
          AssignmentReturned: fromWorkers('takeBack'),
          ResultSubmitted: fromWorkers('receive'),
          ResultQueried: fromWorkers('answerQuery'),
          SiteAnswered: fromSites('hearSite'),
          linkDown: { actions: 'release' },
          computeFailed: { guard: 'isRefusedTask', target: 'ended', actions: 'noteFailure' },
        },
        states: {
          updates: {
            initial: 'idle',
            states: {
              idle: {
                always: [
                  { guard: 'isComplete', target: 'complete' },
                  { guard: 'hasDiverged', target: '#parameter-server.ended', actions: 'noteDivergence' },
                  { guard: 'isNextRefused', actions: 'sift' },
                  { guard: 'hasUpdate', target: 'checking' },
                  { guard: 'canFlush', target: 'applying', actions: 'beginFlush' },
                  { guard: 'lacksSites', target: 'complete', actions: 'stopForLackOfSites' },
                ],
              },
              checking: {
                ...trying('check'),
                on: {
                  computed: [
                    { guard: 'isUnfit', target: 'idle', actions: 'discardChecked' },
                    { guard: 'fillsBuffer', target: 'applying' },
                    { guard: 'isOfUpdate', target: 'buffering' },
                  ],
                  computeFailed: pausingIf('isUpdateLost'),
                },
              },
              buffering: {
                ...trying('saveEntry'),
                on: { saved: { target: 'idle', actions: 'keepEntry' }, saveFailed: '.pausing' },
              },
              applying: {
                ...trying('applyBuffer'),
                on: {
                  computed: { guard: 'isOfUpdate', target: 'saving', actions: 'holdNext' },
                  computeFailed: pausingIf('isUpdateLost'),
                },
              },
              saving: {
                ...trying('saveModel'),
                on: { saved: { target: 'idle', actions: 'publish' }, saveFailed: '.pausing' },
              },
              complete: {},
            },
          },
          evaluation: {
            initial: 'resting',
            states: {
              resting: {
                always: [
                  { guard: 'isPoolDue', target: 'pooling' },
                  { guard: 'isEvaluationDue', target: 'evaluating' },
                  { guard: 'isEndingDue', target: '#parameter-server.ending' },
                ],
              },
              pooling: {
                entry: 'openPool',
                always: { guard: 'isPoolComplete', target: 'resting', actions: 'closePool' },
              },
              evaluating: {
                ...trying('evaluate'),
                on: {
                  computed: [
                    { guard: 'isLastEvaluation', target: '#parameter-server.ended', actions: ['report', 'finish'] },
                    { guard: 'isOfEvaluation', target: 'resting', actions: 'report' },
                  ],
                  computeFailed: pausingIf('isEvaluationLost'),
                },
              },
            },
          },
          polls: repeatingWhile('hasSites', 'poll', 'poll'),
          watch: {
            initial: 'watching',
            states: { watching: { after: { patience: { target: 'watching', reenter: true, actions: 'watch' } } } },
          },
        },
      },
      ending: {
        ...trying('saveEnding'),
        on: { saved: { target: 'ended', actions: 'finish' }, saveFailed: '.pausing' },
      },
      ended: {
        entry: 'dismiss',
        always: { guard: 'isSubmitted', target: 'done' },
        on: {
          AssignmentRequested: fromWorkers('dismissSender'),
          ResultQueried: fromWorkers('dismissSender'),
          SiteAnswered: fromSites('takeLateAnswer'),
        },
      },
      done: { type: 'final' },
    },
  });

export const parameterServer = defineRole({
  name: 'parameter-server',
  about:
    'Gives its newest model to workers that are free, and applies their updates in buffers, without waiting for any of them.',
  machine,
  protocols: [asynchronousProtocol],
  knows: ['async-worker'],
  // The model and its tally are one record, so no update counts twice in the model that follows.
  recovery: { about: 'goes on from the model of the backup; its workers train the later rounds again' },
  tasks: [
    ...learnerTasks,
    ...[checkUpdateTask, applyBufferTask, readTallyTask].map((task) => task.checkedBy(makeValidator)),
  ],
  ticks: true,
});
