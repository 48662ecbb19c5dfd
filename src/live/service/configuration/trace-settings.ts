/**
 * Reads where and how to send traces from OpenTelemetry's standard variables (its specification, "Environment Variable
 * Specification" and "OTLP Exporter"). As it demands, a value that is not understood is reported and then ignored.
 */
import { decodePercents } from '../../../kernel/text/text-encoding.ts';
import type { SpanExporterOptions } from '../../node/telemetry/span-exporter.ts';
import type { Environment } from './node-layers.ts';

/** `resource` has only the attributes that the variables name. */
export type TraceSettings = SpanExporterOptions;

export type TraceSettingsRead =
  /** Undefined where no collector is configured. */
  | { readonly kind: 'read'; readonly settings: TraceSettings | undefined; readonly warnings: readonly string[] }
  | { readonly kind: 'refused'; readonly words: string };

/**
 * A trace never has a parent in another process, so a sampler that follows the parent decides as its root sampler does.
 */
const samplers = ['always_on', 'always_off', 'traceidratio'].flatMap((name) => [name, `parentbased_${name}`]);

/** The longest delay of a timer. */
const wholeMax = 2_147_483_647;

class Variables {
  readonly warnings: string[] = [];
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  text(name: string): string | undefined {
    return this.#environment[name]?.trim() || undefined;
  }

  /** The name of a setting of the exporter: that for traces alone, if it is set. */
  ofExporter(setting: string): string {
    const own = `OTEL_EXPORTER_OTLP_TRACES_${setting}`;
    return this.text(own) === undefined ? `OTEL_EXPORTER_OTLP_${setting}` : own;
  }

  /** The first choice is the default. */
  choice<Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const text = this.text(name)?.toLowerCase();
    const chosen = choices.find((choice) => choice === text);
    if (text !== undefined && chosen === undefined) {
      this.warnings.push(`${name} is ignored: expected one of ${choices.join(', ')}`);
    }
    return chosen ?? choices[0]!;
  }

  number(name: string, otherwise: number, least: number, most: number): number {
    const number = Number(this.text(name) ?? otherwise);
    if (number >= least && number <= most) return number;
    this.warnings.push(`${name} is ignored: expected a number from ${least} to ${most}`);
    return otherwise;
  }
}

export function readTraceSettings(environment: Environment): TraceSettingsRead {
  const variables = new Variables(environment);
  const name = variables.ofExporter('ENDPOINT');
  const endpoint = variables.text(name);
  const exporters = variables
    .text('OTEL_TRACES_EXPORTER')
    ?.toLowerCase()
    .split(/\s*,\s*/u);
  const isWanted = exporters?.includes('otlp') ?? endpoint !== undefined;
  const isOff = variables.text('OTEL_SDK_DISABLED')?.toLowerCase() === 'true';
  if (isOff || !isWanted) return { kind: 'read', settings: undefined, warnings: [] };
  const url = name.includes('TRACES')
    ? endpoint!
    : `${(endpoint ?? 'http://localhost:4318').replace(/\/$/u, '')}/v1/traces`;
  if (!URL.canParse(url) || !/^https?:/u.test(url)) {
    return { kind: 'refused', words: `${name} is not the address of a collector, such as http://127.0.0.1:4318` };
  }
  const serviceName = variables.text('OTEL_SERVICE_NAME');
  const attributes = Object.fromEntries(pairsIn(variables.text('OTEL_RESOURCE_ATTRIBUTES')));
  const settings: TraceSettings = {
    url,
    headers: Object.fromEntries(pairsIn(variables.text(variables.ofExporter('HEADERS')))),
    resource: serviceName === undefined ? attributes : { ...attributes, 'service.name': serviceName },
    protocol: variables.choice(variables.ofExporter('PROTOCOL'), ['http/json', 'http/protobuf']),
    compression: variables.choice(variables.ofExporter('COMPRESSION'), ['none', 'gzip']),
    timeoutMs: Math.ceil(variables.number(variables.ofExporter('TIMEOUT'), 10_000, 1, wholeMax)),
    sendEveryMs: variables.number('OTEL_BSP_SCHEDULE_DELAY', 5_000, 1, wholeMax),
    spansPerRequestMax: variables.number('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', 1_000, 1, 100_000),
    sampledShare: sampledShareOf(variables),
  };
  const files = ['CERTIFICATE', 'CLIENT_CERTIFICATE']
    .map((file) => variables.ofExporter(file))
    .filter((file) => variables.text(file));
  const advice = 'a node has no certificate of its own, and trusts the authorities of Node and NODE_EXTRA_CA_CERTS';
  return {
    kind: 'read',
    settings,
    warnings: [...variables.warnings, ...files.map((file) => `${file} is ignored: ${advice}`)],
  };
}

function sampledShareOf(variables: Variables): number {
  const sampler = variables.choice('OTEL_TRACES_SAMPLER', samplers);
  if (sampler.endsWith('traceidratio')) return variables.number('OTEL_TRACES_SAMPLER_ARG', 1, 0, 1);
  return sampler.endsWith('always_on') ? 1 : 0;
}

/** `name=value,other=value`, with each value URL-encoded. */
function pairsIn(text = ''): (readonly [string, string])[] {
  return text.split(',').flatMap((pair) => {
    const at = pair.indexOf('=');
    return at < 1 ? [] : [[pair.slice(0, at).trim(), decodePercents(pair.slice(at + 1).trim())] as const];
  });
}
