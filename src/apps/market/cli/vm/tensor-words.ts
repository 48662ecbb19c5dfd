/** Tensors as people write them: an integer or nested lists of JSON, after an optional type such as `i8:`. */
import { printable } from '../../../../kernel/text/plain-words.ts';
import { requireText } from '../../../../kernel/text/text-encoding.ts';
import { dimensionMax, elementsMax } from '../../../../protocols/market/vm/limits.ts';
import { decodeTensors, isTensorFile } from '../../../../protocols/market/vm/tensor-bytes.ts';
import { elementsOf, elementTypes, typeOf, type Tensor } from '../../../../protocols/market/vm/tensors.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { readBytes } from './files.ts';

const forms = 'write an integer, [1,2,3] or [[1,2],[3,4]], after an optional type such as "i8:"; @FILE reads a file';

function parseJson(json: string, refuse: (why: string) => never): unknown {
  try {
    return JSON.parse(json);
  } catch (error) {
    return refuse(`is not a tensor (${printable((error as SyntaxError).message.replaceAll(/\s+/gu, ' '))}): ${forms}`);
  }
}

/** Parses a tensor such as `i8:[1,2]`; the default type is `i32`. `name` names it in a `CommandRefused`. */
export function tensorIn(text: string, name: string): Tensor {
  const refuse = (why: string): never => {
    throw new CommandRefused(`${name} ${why}`);
  };
  const [prefix = '', typeName = 'i32'] = /^([a-z]\w{0,15})\s*:/iu.exec(text.trim()) ?? [];
  const type =
    elementTypes.find((one) => one.name === typeName) ??
    refuse(`has the type ${typeName}: write one of ${elementTypes.map((one) => one.name).join(', ')}`);
  const given = parseJson(text.trim().slice(prefix.length).trim(), refuse);
  if (typeof given !== 'number' && !Array.isArray(given)) refuse(`is not a tensor: ${forms}`);
  const list: unknown[] = Array.isArray(given) ? given : [given];
  const [first] = list;
  const shape = Array.isArray(first) ? [list.length, first.length] : list === given ? [list.length] : [];
  const uneven = shape.length === 2 ? list.findIndex((row) => !Array.isArray(row) || row.length !== shape[1]) : -1;
  if (uneven >= 0) refuse(`has rows of different lengths: give row ${uneven + 1} as many values as row 1`);
  const size =
    elementsOf(shape) ??
    refuse(
      `has the shape [${shape.join(', ')}]: a dimension is from 1 to ${dimensionMax}, with up to ${elementsMax} values in all`,
    );
  const values = new type.array(size);
  (shape.length === 2 ? list.flat() : list).forEach((value, index) => {
    if (Array.isArray(value)) refuse('has lists where numbers belong: a tensor has at most two dimensions');
    if (typeof value !== 'number') refuse(`has no number as value ${index + 1}: write an integer without quotes`);
    if (!Number.isInteger(value)) {
      refuse(`has no integer as value ${index + 1}: write fixed-point numbers times their power of two`);
    }
    values[index] = Number(value);
    if (values[index] !== value) {
      refuse(`has ${Number(value)} as value ${index + 1}: ${type.name} is from ${type.low} to ${type.high}`);
    }
  });
  return { shape, values };
}

/** The tensors of one `--input`. A file has one tensor as text, or a list of them as bytes. */
export function inputsIn(word: string): Tensor[] {
  if (!word.startsWith('@')) {
    return [tensorIn(word, `--input "${printable(word.slice(0, 40))}${word.length > 40 ? '…' : ''}"`)];
  }
  const file = word.slice(1);
  const bytes = readBytes(file);
  if (!isTensorFile(bytes)) return [tensorIn(requireText(file, bytes, CommandRefused), file)];
  const tensors = decodeTensors(bytes);
  if (tensors === undefined) {
    throw new CommandRefused(`${file} is a damaged list of tensors, or of a later version: get an unchanged copy`);
  }
  return tensors;
}

/** A tensor as JSON shows it: a number, a list, or a list of rows. */
export function nestedValues({ shape, values }: Tensor): number | number[] | number[][] {
  const [rows, columns] = shape;
  if (rows === undefined) return values[0]!;
  if (columns === undefined) return [...values];
  return Array.from({ length: rows }, (_, row) => [...values.subarray(row * columns, (row + 1) * columns)]);
}

/** Writes a tensor in the form that `--input` takes. A tensor of more than `valuesMax` values is abbreviated. */
export function tensorText(tensor: Tensor, valuesMax: number, type = typeOf(tensor.values)): string {
  const { shape, values } = tensor;
  const { name } = elementTypes[type]!;
  if (values.length <= valuesMax) return `${name}:${JSON.stringify(nestedValues(tensor))}`;
  return `${name}:${shape.join('x')} values: ${values.subarray(0, 6).join(',')},…`;
}
