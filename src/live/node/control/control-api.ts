/** The control API of a live node: its paths, answers and errors. Its OpenAPI description is generated from this. */
import * as HttpApi from 'effect/http-api/HttpApi';
import * as HttpApiEndpoint from 'effect/http-api/HttpApiEndpoint';
import * as HttpApiGroup from 'effect/http-api/HttpApiGroup';
import * as HttpApiMiddleware from 'effect/http-api/HttpApiMiddleware';
import * as HttpApiSchema from 'effect/http-api/HttpApiSchema';
import * as HttpApiSecurity from 'effect/http-api/HttpApiSecurity';
import * as OpenApi from 'effect/http-api/OpenApi';
import * as Schema from 'effect/Schema';
import type { WorkDefinition } from '../../../authoring/actors/system.ts';
import { capitalized } from '../../../kernel/text/plain-words.ts';
import { healthSchema, machineStatusSchema, peersSchema, statusSchema, workSchema } from './answers.ts';

/** The error response when a health check fails; it lists all checks. */
export class Unwell extends Schema.TaggedError<Unwell>()('Unwell', healthSchema.fields, { httpApiStatus: 503 }) {}

export class Unauthorized extends Schema.TaggedError<Unauthorized>()(
  'Unauthorized',
  { message: Schema.String },
  { httpApiStatus: 401 },
) {}

/** The node cannot do this, now or ever. */
export class NotPossible extends Schema.TaggedError<NotPossible>()(
  'NotPossible',
  { message: Schema.String },
  { httpApiStatus: 409 },
) {}

const security = { bearer: HttpApiSecurity.bearer };

/** Read requests need the token unless the server listens on loopback only. */
export class ReaderCheck extends HttpApiMiddleware.Service<ReaderCheck>()('orrery/ReaderCheck', {
  security,
  error: Unauthorized,
}) {}

/** Requests that change something always need the token. */
export class OwnerCheck extends HttpApiMiddleware.Service<OwnerCheck>()('orrery/OwnerCheck', {
  security,
  error: Unauthorized,
}) {}

const saying = (summary: string) => OpenApi.annotations({ summary });

const probes = HttpApiGroup.make('probes').add(
  HttpApiEndpoint.get('health', '/healthz', { success: healthSchema, error: Unwell }).annotateMerge(
    saying('Whether the node is healthy; restart it if not'),
  ),
  HttpApiEndpoint.get('readiness', '/readyz', { success: healthSchema, error: Unwell }).annotateMerge(
    saying('Whether the node is ready to serve peers'),
  ),
);

/**
 * The API for a node of a network with the given work.
 *
 * @internal The unions of its inferred type come in another order in each build, so the package leaves its declaration
 * out.
 */
export function controlApiOf(work: WorkDefinition, isMachine = false) {
  const {
    name,
    asker: { role },
  } = work;
  const path = `/v1/${name}` as const;
  const answer = workSchema(work);
  const named = (identifier: string, summary: string) => OpenApi.annotations({ identifier, summary });
  const reading = HttpApiGroup.make('reading')
    .add(
      HttpApiEndpoint.get('metrics', '/metrics', {
        success: Schema.String.pipe(HttpApiSchema.asText({ contentType: 'text/plain' })),
      }).annotateMerge(saying('Metrics in the text format of Prometheus')),
      HttpApiEndpoint.get('status', '/v1/status', {
        success: isMachine ? machineStatusSchema : statusSchema,
      }).annotateMerge(saying('The status of the node')),
      HttpApiEndpoint.get('peers', '/v1/peers', { success: peersSchema }).annotateMerge(
        saying('All nodes of the roster, and which are connected'),
      ),
      HttpApiEndpoint.get('work', path, { success: answer }).annotateMerge(
        named(`reading.${name}`, `The status of the ${name}`),
      ),
      HttpApiEndpoint.get('description', '/openapi.json', {
        success: Schema.Record(Schema.String, Schema.Json),
      }).annotateMerge(saying('This description')),
    )
    .middleware(ReaderCheck);
  const changing = HttpApiGroup.make('changing')
    .add(
      HttpApiEndpoint.post('startWork', path, {
        success: answer.pipe(HttpApiSchema.status(202)),
        error: NotPossible,
      }).annotateMerge(
        named(`changing.start${capitalized(name)}`, `Have this ${role} start a ${name}, or follow the one that runs`),
      ),
      HttpApiEndpoint.delete('stopWork', path, {
        success: answer.pipe(HttpApiSchema.status(202)),
        error: NotPossible,
      }).annotateMerge(named(`changing.stop${capitalized(name)}`, `Have this ${role} stop the ${name}`)),
    )
    .middleware(OwnerCheck);
  return HttpApi.make('orrery-node')
    .add(probes)
    .add(reading)
    .add(changing)
    .annotateMerge(
      OpenApi.annotations({
        title: 'A live node of Orrery',
        version: '1',
        description: 'On loopback every user of the machine may read without the token.',
      }),
    );
}
