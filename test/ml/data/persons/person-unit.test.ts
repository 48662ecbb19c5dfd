/** The three steps that find the column of persons: its name, its cells, and the choice among several. */
import { expect, it } from 'vitest';
import { judgePersonCells } from '../../../../src/ml/data/persons/person-cells.ts';
import { holdingOf } from '../../../../src/ml/data/persons/person-names.ts';
import { chooseByCells, chooseByHeader } from '../../../../src/ml/data/persons/person-unit.ts';

it.each([
  ['person id', 'patient_id|PatientID|MRN|Patienten-ID|idpaciente|subject_no|pt_id|Patient #|NHS number'],
  ['person id', 'unique_patient_id|hospital_patient_no|patient_record_id|mayo_patient_id|patient_id (hashed)'],
  ['person', 'patient|Respondent'],
  ['role id', 'customer_id|users_id|employee_no|child_id'],
  ['role', 'subject|user'],
  ['property', 'student'],
  ['id', 'id|record_id'],
  ['short id', 'pid'],
  ['short word', 'child|pt'],
  ['full name', 'full_name|patient_name'],
  ['last name', 'surname|patient_last_name'],
  ['first name', 'Vorname'],
  ['email', 'E-Mail'],
  ['phone', 'phone_number'],
  ['name', 'name'],
  ['detail', 'address|doctor_id|mother_email|email2|name2'],
  [undefined, 'age|Patienten|number_of_patients|child_number|child5|patient_age|patient_site_id|has_patient_id'],
  [undefined, 'product_id|driver|patient_study|code|name_code|patient_customer'],
])('a column holds %s if its name is one of %s', (holding, names) => {
  for (const name of names.split('|')) expect(holdingOf(name), name).toBe(holding);
});

const numbers = (count: number) => `${Array.from({ length: count }, (_, at) => at + 2).join('|')}|2`;

it.each([
  ['person id', 'yes|no', 0, 'persons'],
  ['role id', '0|1', 0, 'persons'],
  ['person', 'yes|no', 0, 'data'],
  ['person', 'yes|no|Ann', 0, 'persons'],
  ['person', 'yes|yes|no|no|Ann', 1, 'data'],
  ['person', 'yes|yes|no|no|Ann|Bob', 1, 'persons'],
  ['person', 'a b c d e', 0, 'persons'],
  ['person', 'a b c d e f', 0, 'data'],
  ['person', '3.1|3.2', 0, 'persons'],
  ['id', '3.1|3.2', 0, 'persons'],
  ['role', '3.1|3.2|3.3', 0, 'data'],
  ['email', 'a@x|b@x|none', 0, 'persons'],
  ['email', 'a@x|none', 0, 'data'],
  ['phone', '123 456', 0, 'persons'],
  ['phone', '123 45', 0, 'data'],
  ['short id', numbers(12), 0, 'data'],
  ['short id', numbers(13), 0, 'persons'],
  ['short id', '2|2|3|4', 0, 'persons'],
  ['short id', '2|3|4|2|3|4', 0, 'persons'],
  ['short id', '2|2|3|3', 0, 'data'],
  ['short id', 'north|south|east', 0, 'data'],
  ['short word', '2|2|3|4', 0, 'unclear'],
  ['short word', 'k2|k3|k4', 0, 'persons'],
  ['role', 'maths|art|music', 0, 'data'],
  ['role', 'a b c d e f|b c d e f g|c d e f g h', 0, 'data'],
  ['role', 'admin|guest', 0, 'data'],
  ['role', 'admin|guest|owner', 0, 'unclear'],
  ['role', 'Ann Lee|Bob Day', 0, 'persons'],
  ['property', '1|2', 0, 'data'],
  ['property', '1|22', 0, 'persons'],
  ['property', '1|2|3', 0, 'persons'],
  ['name', 'Ann|Bob|Ann|Bob', 0, 'unclear'],
  ['name', 'Ann|Bob|Ann', 0, 'persons'],
  ['name', 'Ann Lee|Ann Lee', 0, 'persons'],
  ['detail', 'town|land', 0, 'data'],
  ['detail', 'town|land|sea', 0, 'persons'],
  ['detail', 'Ann Lee|Bob Day', 0, 'persons'],
])('under a name for a %s, the cells %s with %i odd rows allowed are %s', (holding, cells, oddRowsMax, verdict) => {
  expect(judgePersonCells(holding, cells.split('|'), oddRowsMax)).toBe(verdict);
});

/** "role:aab?" is a column of roles with unclear cells, whose first two rows have one person. A dash is a gap. */
function candidatesOf(text: string, oddRowsMax = 0) {
  return text.split(', ').map((column, place) => {
    const [holding, keys] = column.replace('?', '').split(':');
    const verdict = column.endsWith('?') ? 'unclear' : 'persons';
    return {
      column: place,
      holding,
      verdict,
      oddRowsMax,
      keys: keys.split('').map((key) => (key === '-' ? undefined : key)),
    };
  });
}
const show = ({ units, needsKey }) => [units.map(({ column }) => column), needsKey];

it.each([
  ['person id:abcd', [0], false],
  ['person id:aaaa', [0], false],
  ['role:aaaa', [], false],
  ['role:aaab', [0], false],
  ['role:aabb?', [0], true],
  ['email:abcd', [], false],
  ['email:aabc', [0], false],
  ['first name:aabc, last name:abbc', [], false],
  ['first name:aabc, last name:aabc', [1], false],
  ['id:abcd', [0], false],
  ['id:abcd, property:abcd', [1], false],
  ['id:abcd, role:aabb?', [1], true],
  ['role id:aabb, person id:abcd', [1], false],
  ['person id:abcd, person:aabb', [1], false],
  ['person id:aabb, person id:abab', [0, 1], true],
  ['person id:aab-, person id:aabb', [1], false],
  ['role id:abcd, role:aabb', [1], false],
  ['role id:aabb, role:abcd', [0], false],
  ['role id:aabb, role:abab', [0, 1], true],
  ['role id:abcd, short word:aabb?', [1], true],
  ['role id:aabb, phone:abab', [0], false],
  ['role id:aabc, full name:aaab', [0], false],
  ['role id:aabb, full name:abab', [0, 1], true],
  ['id:aabc, full name:aaab', [1], false],
  ['full name:aabb, email:abab', [0], false],
])('among the columns %s, the cells choose %j, and ask for the key: %s', (columns, units, needsKey) => {
  expect(show(chooseByCells(candidatesOf(columns)))).toEqual([units, needsKey]);
});

it.each([
  ['email:aabc', []],
  ['email:aabb', [0]],
  ['role:aaab', []],
  ['role:aabc', [0]],
  ['person id:aabbcc, person id:abbbcc', [0]],
  ['person id:aabb, person id:abab', [0, 1]],
])('if one row may be odd, the cells of %s choose %j', (columns, units) => {
  expect(show(chooseByCells(candidatesOf(columns, 1)))[0]).toEqual(units);
});

it.each([
  ['id:abcd, person id:aabb', [1], false],
  ['person id:abcd, person id:abcd', [0, 1], true],
  ['role id:abcd, role id:abcd', [0, 1], true],
  ['role:abcd, role:abcd', [0], false],
  ['role id:abcd, role:aabb', [0, 1], true],
  ['id:abcd, last name:abcd', [1], false],
  ['id:abcd, full name:abcd', [1], false],
  ['id:abcd, email:abcd', [0, 1], true],
  ['id:abcd, phone:abcd', [0], false],
  ['short word:aaaa', [], false],
  ['short word:aabb', [0], true],
])('among the columns %s, the header chooses %j, and asks for the key: %s', (columns, units, needsKey) => {
  const candidates = candidatesOf(columns);
  expect(show(chooseByHeader(candidates, chooseByCells(candidates)))).toEqual([units, needsKey]);
});
