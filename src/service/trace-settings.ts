/** Reads where to send traces from OpenTelemetry's standard environment variables. */
import type { Environment } from './node-layers.ts';

export interface TraceSettings {
  readonly url: string;
  /** Headers may hold a secret. */
  readonly headers: Readonly<Record<string, string>>;
}

export type TraceSettingsRead =
  /** Undefined where no collector is configured. */
  | { readonly kind: 'read'; readonly settings: TraceSettings | undefined }
  | { readonly kind: 'refused'; readonly words: string };

const setOf = (environment: Environment, name: string): string | undefined => environment[name]?.trim() || undefined;

/**
 * Reads OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_HEADERS and their variants for traces alone, which
 * override them.
 */
export function readTraceSettings(environment: Environment): TraceSettingsRead {
  const own = setOf(environment, 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT');
  const common = setOf(environment, 'OTEL_EXPORTER_OTLP_ENDPOINT');
  const isOff = setOf(environment, 'OTEL_SDK_DISABLED')?.toLowerCase() === 'true';
  if (isOff || (own ?? common) === undefined) return { kind: 'read', settings: undefined };
  const text = own ?? `${common!.replace(/\/$/u, '')}/v1/traces`;
  if (!URL.canParse(text) || !/^https?:/u.test(text)) {
    const name = own === undefined ? 'OTEL_EXPORTER_OTLP_ENDPOINT' : 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT';
    return { kind: 'refused', words: `${name} is not the address of a collector, such as http://127.0.0.1:4318` };
  }
  const headers = setOf(environment, 'OTEL_EXPORTER_OTLP_TRACES_HEADERS') ?? setOf(environment, 'OTEL_EXPORTER_OTLP_HEADERS') ?? '';
  return { kind: 'read', settings: { url: text, headers: Object.fromEntries(headersIn(headers)) } };
}

/** `name=value,other=value`, with each value URL-encoded. */
function headersIn(text: string): (readonly [string, string])[] {
  return text.split(',').flatMap((pair) => {
    const at = pair.indexOf('=');
    return at < 1 ? [] : [[pair.slice(0, at).trim(), decoded(pair.slice(at + 1).trim())] as const];
  });
}

function decoded(value: string): string {
  try {
    return decodeURIComponent(value);
  } catch {
    return value; // A value with an invalid escape is taken literally.
  }
}
