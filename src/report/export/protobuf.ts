/**
 * Writes fields in the wire format of Protocol Buffers: a tag with the field's number and wire type, then the value.
 */
import type { Literal, Output } from '../../platform/output.ts';

const wireTypes = { varint: 0, fixed64: 1, delimited: 2, fixed32: 5 } as const;

export class ProtobufWriter {
  readonly #output: Output;

  constructor(output: Output) {
    this.#output = output;
  }

  /** A natural number in groups of seven bits, the lowest first. */
  #varint(value: number): Output {
    let rest = value;
    for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 128)) this.#output.byte((rest & 127) | 128);
    return this.#smallVarint(rest | 0);
  }

  #smallVarint(value: number): Output {
    let rest = value;
    for (; rest > 127; rest >>= 7) this.#output.byte((rest & 127) | 128);
    return this.#output.byte(rest);
  }

  #tag(field: number, wireType: number): Output {
    return this.#smallVarint((field << 3) | wireType);
  }

  natural(field: number, value: number): void {
    this.#tag(field, wireTypes.varint);
    this.#varint(value);
  }

  fixed64(field: number, value: number): void {
    this.#tag(field, wireTypes.fixed64).uint64(value);
  }

  double(field: number, value: number): void {
    this.#tag(field, wireTypes.fixed64).float64(value);
  }

  float(field: number, value: number): void {
    this.#tag(field, wireTypes.fixed32).float32(value);
  }

  literal(field: number, text: Literal): void {
    this.#tag(field, wireTypes.delimited);
    this.#smallVarint(text.length).literal(text);
  }

  /** Begins a nested message or a text, whose length is not known yet. Returns its start, for `close`. */
  open(field: number): number {
    return this.#tag(field, wireTypes.delimited).advance(1) + 1;
  }

  /** Writes the length before the content, which moves if the length takes more than one byte. */
  close(start: number): void {
    const output = this.#output;
    let rest = output.length - start;
    let at = start - 1;
    if (rest > 127) output.shift(start, Math.floor((31 - Math.clz32(rest)) / 7));
    for (; rest > 127; rest >>= 7) {
      output.byteAt(at, (rest & 127) | 128);
      at += 1;
    }
    output.byteAt(at, rest);
  }
}
