"""Writes tables with Python's csv and json, pandas and PyArrow into the given folder, for written-tables.test.ts."""
import csv
import json
import sys
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

OUT = Path(sys.argv[1])
TEXTS = json.loads(sys.argv[2])
notes = pd.DataFrame({"text": TEXTS, "label": ["good" if row % 2 else "bad" for row in range(len(TEXTS))]})

ESCAPED = {"doublequote": False, "escapechar": "\\", "quoting": csv.QUOTE_ALL}
for name, options in {"minimal": {}, "all": {"quoting": csv.QUOTE_ALL}, "escaped": ESCAPED}.items():
    for ending, separator in {"comma.csv": ",", "semicolon.csv": ";", "tab.tsv": "\t"}.items():
        notes.to_csv(OUT / f"{name}-{ending}", sep=separator, index=False, **options)


def write_twice(name, rows):
    (OUT / f"{name}.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    pq.write_table(pa.Table.from_pylist(rows), OUT / f"{name}.parquet", row_group_size=7)


rows = [
    {
        "age": 20 + row * 7 % 31,
        "vector": None if row == 3 else [row / 4, None if row == 5 else -row],
        "flags": [row % 3 == 0, row % 5 == 0],
        "visits": list(range(row % 4)),
        "home": None if row == 7 else {"rooms": row % 6, "place": {"town": "ABC"[row % 3], "at": [row % 7, 0.5 * row]}},
        "form": {"consent": "no" if row == 9 else "yes"},
        "label": row % 2,
    }
    for row in range(30)
]
write_twice("nested", rows)
write_twice("odd-list", [{**row, "vector": [1.0]} if at == 11 else row for at, row in enumerate(rows)])

deep = pa.array([1])
for _ in range(120):
    deep = pa.StructArray.from_arrays([deep], ["a"])
pq.write_table(pa.table({"deep": deep, "label": [1]}), OUT / "deep.parquet", store_schema=False)
