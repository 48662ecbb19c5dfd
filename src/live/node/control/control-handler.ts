/** Answers requests to the control API from the state of a node. */
import * as Effect from 'effect/Effect';
import * as HttpApiBuilder from 'effect/http-api/HttpApiBuilder';
import * as HttpRouter from 'effect/http/HttpRouter';
import * as HttpServer from 'effect/http/HttpServer';
import * as Layer from 'effect/Layer';
import * as Redacted from 'effect/Redacted';
import type { WorkDefinition } from '../../../authoring/actors/system.ts';
import { callerByToken } from '../../../platform/http/gated-server.ts';
import { workAnswer, type ControlledNode, type Health } from './answers.ts';
import { controlApiOf, NotPossible, OwnerCheck, ReaderCheck, Unauthorized, Unwell } from './control-api.ts';
import type { Guarding } from './operation-router.ts';

export interface ControlHandler {
  readonly handler: (request: Request) => Promise<Response>;
  readonly dispose: () => Promise<void>;
}

/** What a caller is told whose request lacks the node's `token`. */
export function unauthorizedMessage(token: string | undefined): string {
  return token === undefined
    ? 'this node has no token, and without one it refuses this request: start it with --token-file'
    : "send this node's token: Authorization: Bearer TOKEN";
}

const tokenCheck =
  (token: string | undefined) =>
  (shown: Redacted.Redacted): Effect.Effect<void, Unauthorized> => {
    if (callerByToken(Redacted.value(shown), token) === 'owner') return Effect.void;
    return Effect.fail(new Unauthorized({ message: unauthorizedMessage(token) }));
  };

const orUnwell = (health: Health): Effect.Effect<Health, Unwell> =>
  health.checks.every(({ passes }) => passes) ? Effect.succeed(health) : Effect.fail(new Unwell(health));

const orNotPossible = (refusal: string | undefined): Effect.Effect<void, NotPossible> =>
  refusal === undefined ? Effect.void : Effect.fail(new NotPossible({ message: refusal }));

/** Creates the request handler. Handlers are matched to the API's groups and endpoints by name. */
export function controlHandler(
  current: () => { readonly node: ControlledNode; readonly describe: () => object },
  work: WorkDefinition,
  { token, guardsReading }: Guarding,
  isMachine: boolean,
): ControlHandler {
  const controlApi = controlApiOf(work, isMachine);
  const standing = () => workAnswer(work, current().node.work());
  const check = tokenCheck(token);
  const owner = Layer.succeed(OwnerCheck, {
    bearer: (answer, { credential }) => Effect.andThen(check(credential), answer),
  });
  const reader = Layer.succeed(ReaderCheck, {
    bearer: (answer, { credential }) => (guardsReading ? Effect.andThen(check(credential), answer) : answer),
  });
  const probes = HttpApiBuilder.group(controlApi, 'probes', (handlers) =>
    handlers
      .handle('health', () => Effect.suspend(() => orUnwell(current().node.health())))
      .handle('readiness', () => Effect.suspend(() => orUnwell(current().node.readiness()))),
  );
  const reading = HttpApiBuilder.group(controlApi, 'reading', (handlers) =>
    handlers
      .handle('metrics', () => Effect.sync(() => current().node.metrics()))
      .handle('status', () => Effect.sync(() => current().node.status()))
      .handle('peers', () => Effect.sync(() => current().node.peers()))
      .handle('work', () => Effect.sync(standing))
      .handle('description', () => Effect.sync(() => current().describe() as never)),
  );
  const changing = HttpApiBuilder.group(controlApi, 'changing', (handlers) =>
    handlers
      .handle('startWork', () => Effect.suspend(() => Effect.as(orNotPossible(current().node.startWork()), standing())))
      .handle('stopWork', () => Effect.suspend(() => Effect.as(orNotPossible(current().node.stopWork()), standing()))),
  );
  const routes = HttpApiBuilder.layer(controlApi).pipe(
    Layer.provide([probes, reading, changing]),
    Layer.provide([owner, reader]),
    Layer.provide(HttpServer.layerServices),
  );
  return HttpRouter.toWebHandler(routes, { disableLogger: true });
}
