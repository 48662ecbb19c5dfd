import { expect, it } from 'vitest';
import { readTraceSettings } from '../../../../src/live/service/configuration/trace-settings.ts';

it('traces go where the variables of OpenTelemetry say', () => {
  const common = {
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318/',
    OTEL_EXPORTER_OTLP_HEADERS: 'api-key=a%20b, other=c=d',
  };
  const headers = { 'api-key': 'a b', other: 'c=d' };
  expect(readTraceSettings(common)).toMatchObject({
    warnings: [],
    settings: { url: 'http://collector:4318/v1/traces', headers },
  });
  const own = { ...common, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://traces/in' };
  expect(readTraceSettings(own)).toMatchObject({ settings: { url: 'https://traces/in' } });
  const switchedOff = [
    { ...own, OTEL_SDK_DISABLED: 'true' },
    { ...own, OTEL_TRACES_EXPORTER: 'none' },
  ];
  for (const none of [{}, { OTEL_EXPORTER_OTLP_ENDPOINT: ' ' }, ...switchedOff]) {
    expect(readTraceSettings(none)).toEqual({ kind: 'read', settings: undefined, warnings: [] });
  }
  expect(readTraceSettings({ OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4318' }).kind).toBe('refused');
});

it('a value that is not understood is reported and ignored', () => {
  const read = readTraceSettings({
    OTEL_TRACES_EXPORTER: 'console, OTLP',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_BSP_SCHEDULE_DELAY: '5s',
    OTEL_TRACES_SAMPLER: 'traceidratio',
    OTEL_TRACES_SAMPLER_ARG: '2',
    OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE: 'ca.pem',
  });
  const settings = {
    url: 'http://localhost:4318/v1/traces',
    protocol: 'http/json',
    sendEveryMs: 5_000,
    sampledShare: 1,
  };
  const names = [
    'EXPORTER_OTLP_PROTOCOL',
    'BSP_SCHEDULE_DELAY',
    'TRACES_SAMPLER_ARG',
    'EXPORTER_OTLP_TRACES_CERTIFICATE',
  ];
  expect(read).toMatchObject({
    settings,
    warnings: names.map((name) => expect.stringContaining(`OTEL_${name} is ignored: `)),
  });
});
