/**
 * Exports a run as spans of OpenTelemetry: lines of OTLP's JSON, in the file format that collectors read.
 *
 * A span reaches from the step that requested something to the step that received it, so it shows what took
 * time: the transfer of a message, a write, a computation. All effects of one timer form one trace, which is
 * linked to the step that armed the timer. A trace that grows too long to view is split, since a protocol
 * whose messages never end would otherwise be one trace.
 */
import { inputWords, observationWords, timerWords } from '../../analysis/explain/step-words.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { printableJson } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { attributesOf, scope } from '../../live/node/telemetry/otlp-span.ts';
import { literal, literalCache, literals, Output, type Literal } from '../../platform/output.ts';
import type { RunAbout } from './run-about.ts';
import type { StepMark } from './step-causes.ts';
import type { FormatWriter, TracedEvent, TracedStep } from './traced-steps.ts';

const spansPerTraceMax = 1_000;

/** Maximum number of spans in one line; collectors accept messages of some megabytes. */
const spansPerLineMax = 1_000;

/** The note of each step's mark. */
interface Trace {
  /** The number of the step that began it. */
  readonly root: number;
  spans: number;
}

/** What is kept of a step until its line is written: short labels, since its messages may be large. */
interface Span extends Pick<TracedStep, 'mark' | 'cause'> {
  readonly name: string;
  readonly given: string;
  readonly events: readonly { readonly at: Micros; readonly name: string; readonly said: string }[];
}

const traceOf = ({ note }: StepMark): Trace | undefined => note as Trace | undefined;

/**
 * The prefix of each value of a span. A test compares the result with the spans of live nodes
 * (live/node/telemetry/otlp-span).
 */
const before = literals({
  spanId: '","spanId":"',
  parent: '","parentSpanId":"',
  name: '","name":',
  start: ',"kind":1,"startTimeUnixNano":"',
  end: '","endTimeUnixNano":"',
  step: '","attributes":[{"key":"orrery.event","value":{"intValue":',
  given: '}},{"key":"orrery.given","value":{"stringValue":',
  events: '}}],"droppedAttributesCount":0,"events":[',
  eventName: '{"name":',
  eventTime: ',"timeUnixNano":"',
  said: '","attributes":[{"key":"orrery.said","value":{"stringValue":',
  links: '],"droppedEventsCount":0,"status":{"code":0},"links":[',
});

const after = literals({
  micros: '000',
  event: '}}],"droppedAttributesCount":0}',
  link: '","attributes":[],"droppedAttributesCount":0}',
  span: '],"droppedLinksCount":0}',
  resource: ']}]}',
});

export class OtlpWriter implements FormatWriter {
  readonly output = new Output();
  readonly #about: RunAbout;
  /** Ids are derived from the run, so that the same run gives the same file, and different runs have different ids. */
  readonly #beforeTraceRoot: Literal;
  readonly #resourceOf = literalCache((node) => resourceHead(node, this.#about));
  /** The spans of the next line. */
  #gathered = new Map<NodeId, Span[]>();
  #count = 0;

  constructor(about: RunAbout) {
    this.#about = about;
    this.#beforeTraceRoot = literal(`{"traceId":${printableJson(about.verdict.trace.slice(0, 16)).slice(0, -1)}`);
  }

  add(step: TracedEvent): void {
    if (step.kind !== 'step') return;
    const { mark, cause, event, observations } = step;
    const causing = cause === null || cause.wait === 'timer' ? undefined : traceOf(cause.step);
    const trace = causing !== undefined && causing.spans < spansPerTraceMax ? causing : { root: mark.number, spans: 0 };
    trace.spans += 1;
    mark.note = trace;
    const events = observations.map(({ at, name, data }) => ({ at, name, said: observationWords(name, data) }));
    const span = { mark, cause, name: timerWords(event.type), given: inputWords(event, this.#about.keyFields), events };
    const ofNode = this.#gathered.get(mark.node);
    if (ofNode === undefined) this.#gathered.set(mark.node, [span]);
    else ofNode.push(span);
    this.#count += 1;
    if (this.#count % spansPerLineMax === 0) this.#line();
  }

  end(): void {
    if (this.#gathered.size > 0) this.#line();
  }

  /** One request to a collector; the file has one in each line (OTLP file exporter, JSON File serialization). */
  #line(): void {
    const { output } = this;
    output.text('{"resourceSpans":[');
    [...this.#gathered].forEach(([node, spans], place) => {
      output.commaBefore(place).literal(this.#resourceOf(node));
      spans.forEach((span, index) => {
        output.commaBefore(index);
        this.#span(span);
      });
      output.literal(after.resource);
    });
    output.text(']}\n');
    this.#gathered = new Map();
  }

  #span({ mark, cause, name, given, events }: Span): void {
    const { output } = this;
    const parent = cause !== null && traceOf(cause.step) === traceOf(mark) ? cause.step : undefined;
    this.#ids(mark);
    if (parent !== undefined) this.#id(before.parent, parent.number);
    output.literal(before.name).jsonName(name);
    this.#time(before.start, (parent ?? mark).at);
    this.#time(before.end, mark.at);
    output.literal(before.step).number(mark.number).literal(before.given).jsonText(given);
    output.literal(before.events);
    events.forEach((event, index) => {
      output.commaBefore(index).literal(before.eventName).jsonName(event.name);
      this.#time(before.eventTime, event.at);
      output.literal(before.said).jsonText(event.said).literal(after.event);
    });
    output.literal(before.links);
    if (cause !== null && parent === undefined) {
      this.#ids(cause.step);
      output.literal(after.link);
    }
    output.literal(after.span);
  }

  /** The beginning of a span, or of a link to it. */
  #ids(mark: StepMark): void {
    this.#id(this.#beforeTraceRoot, traceOf(mark)!.root);
    this.#id(before.spanId, mark.number);
  }

  /** The number of the step after a digit 1, since an id of zeros is not valid (W3C Trace Context, §3.2.2.4). */
  #id(head: Literal, step: number): void {
    this.output
      .literal(head)
      .hex32(0x1000_0000 + Math.floor(step / 0x1_0000_0000))
      .hex32(step);
  }

  /** Nanoseconds since 1970. */
  #time(head: Literal, at: Micros): void {
    const unixUs = Math.round(this.#about.beginUnixUs + at);
    this.output.literal(head);
    if (unixUs > 0 && unixUs <= Number.MAX_SAFE_INTEGER) this.output.number(unixUs).literal(after.micros);
    else this.output.text(String(BigInt(unixUs) * 1_000n));
  }
}

/** The prefix of a node's spans. */
function resourceHead(node: NodeId, { verdict }: RunAbout): string {
  const role = parseNodeId(node)?.role ?? 'world';
  const attributes = attributesOf({
    'service.name': role,
    'service.instance.id': node,
    'orrery.scenario': verdict.scenario,
    'orrery.seed': verdict.seed,
  });
  return `{"resource":${printableJson({ attributes, droppedAttributesCount: 0 })},"scopeSpans":[{"scope":${printableJson(scope)},"spans":[`;
}
