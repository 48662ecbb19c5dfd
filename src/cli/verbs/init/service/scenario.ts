/** Drafts the scenario of an existing service. */
import { basename } from 'node:path';
import { Document, isMap, isPair, visit } from 'yaml';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { findOpenApi, OpenApi, type Part } from './openapi.ts';
import { OperationDrafter, toCamelCase } from './operations.ts';
import { draftEnvironment, findTables, guessPaths, readText, usesPostgres, type Project } from './project.ts';

/** New files for a project, and what its owner should know of them. */
export interface ServiceDraft {
  /** The path of the scenario. */
  readonly file: string;
  readonly files: ReadonlyMap<string, string>;
  readonly notes: readonly string[];
}

const nameLengthMax = 40;
const flowLengthMax = 90;
const downPattern = /^--\s*(?:migrate:down|down(?: migration)?|\+(?:goose|migrate) down)\s*$/imu;
const unsimulatedPackage = /^(?:(?:io)?redis|bull(?:mq)?|mongodb|mongoose|mysql2?|kafkajs|amqplib)$/u;

const example = `
# Under \`http\`, callers can log in, and use ids from earlier answers:
#   headers: { authorization: 'Bearer {token}' }
#   signUp:
#     request: POST /users
#     body: { email: '{caller}@example.com', password: a-test-password }
#     keep: { token: user.token }
#   operations:
#     add: { request: POST /notes, body: { text: '{text}' }, keep: { note: id } }
#     read: GET /notes/{note}
`;

function draftHttp(project: Project): { http: Part; notes: string[]; port?: string; isGuessed?: true } {
  const path = findOpenApi(project);
  if (path !== undefined) {
    const api = new OpenApi(project, path);
    const drafter = new OperationDrafter(api);
    const http = drafter.draft();
    const { length } = Object.keys(http.operations);
    const notes = [
      `${path} gave ${counted(length, 'operation')}${http['signUp'] || http['logIn'] ? ' and the login' : ''}.`,
      ...drafter.notes,
      ...(api.unresolved.size > 0 ? [`Not found in the project: ${[...api.unresolved].join(', ')}.`] : []),
    ];
    if (length > 0) return { http, notes, port: api.findServer().port };
  }
  const operations = Object.fromEntries(guessPaths(project).map((one) => [toCamelCase(`get ${one}`), `GET ${one}`]));
  const note =
    `${path === undefined ? 'No OpenAPI file was found' : `${path} has no usable path`}, so the operations are guessed. ` +
    'Write yours, or save the document that the service serves as openapi.json and draft again.';
  return { http: { operations }, notes: [note], isGuessed: true };
}

/** YAML in which short collections take one line. */
function writeYaml(words: Part): string {
  const document = new Document(words, { aliasDuplicateObjects: false });
  visit(document, {
    Collection(_, node, path) {
      const parent = path.at(-1);
      const isExtended = !isPair(parent) || /^(?:http|operations|expect)$/u.test(String(parent.key));
      node.flow = !isExtended && (!isMap(node) || JSON.stringify(node).length <= flowLengthMax);
    },
  });
  return document.toString({ singleQuote: true, lineWidth: 0 });
}

/** Throws `CommandRefused` for an OpenAPI file that cannot be read. */
export function draftService(project: Project): ServiceDraft {
  const { folder, scripts, dependencies } = project;
  const name =
    basename(folder)
      .slice(0, nameLengthMax)
      .toLowerCase()
      .match(/[a-z][a-z\d]*/gu)
      ?.join('-') ?? 'service';
  const { http, notes, port: statedPort, isGuessed } = draftHttp(project);
  const { env, port } = draftEnvironment(project, statedPort);
  const { loaded, read, script } = findTables(project);
  const hasDatabase = usesPostgres(project);

  const files = new Map<string, string>();
  let schema = loaded[0] && `../${loaded[0]}`;
  const texts = loaded.map((path) => readText(project, path));
  if (loaded.length > 1 || texts.some((text) => downPattern.test(text))) {
    schema = `./${name}.sql`;
    files.set(`scenarios/${name}.sql`, texts.map((text) => `${text.split(downPattern)[0]}\n;\n`).join(''));
    notes.push(`scenarios/${name}.sql is a copy of ${counted(loaded.length, 'migration')}: add later ones to it.`);
  }
  if (
    hasDatabase &&
    loaded.length === 0 &&
    script === undefined &&
    !/migrat/u.test(`${scripts['prestart']} ${scripts['start']}`)
  ) {
    const remedy = "name their SQL as the `program` of a role postgres, or run the migrations in the role's `start`";
    notes.push(`PostgreSQL begins without tables. If the service does not make them itself, ${remedy}.`);
  }
  const seeds = Object.keys(scripts).filter((one) => /seed(?!.*(?:create|make|undo))/u.test(one));
  if (seeds.length > 0) {
    notes.push(`If the service needs the rows of ${seeds.join(' or ')}, run that in the role's \`start\`.`);
  }
  const lacking = dependencies.filter((one) => unsimulatedPackage.test(one));
  if (lacking.length > 0) notes.push(`No server is simulated for ${lacking.join(', ')}.`);

  const serve = !('start' in scripts) && 'dev' in scripts ? 'npm run dev' : undefined;
  const api = {
    program: '..',
    start: script === undefined ? serve : `npm run ${script} && ${serve ?? 'npm start'}`,
    restart: 'on-failure',
    env,
    ...(read.length > 0 && { files: read }),
    ...(hasDatabase && { hostAliases: { 'localhost:5432': 'postgres' } }),
    http: { port, ...http },
  };
  const text = writeYaml({
    name,
    roles: { api, ...(schema && { postgres: { program: schema } }) },
    nodes: { api: 1, ...(hasDatabase && { postgres: 1 }) },
    ...(hasDatabase && { network: { latency: '1ms' } }),
    workload: { every: '500ms' },
    expect: [{ eventually: 'recovers' }],
  });
  const file = `scenarios/${name}.yaml`;
  return { file, files: new Map([[file, isGuessed ? text + example : text], ...files]), notes };
}
