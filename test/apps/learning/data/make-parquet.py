"""Writes fixtures/parquet with PyArrow: one table in each codec, and one with a column of every kind."""
import datetime
from decimal import Decimal
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

OUT = Path(__file__).parent / "fixtures" / "parquet"
ROWS = range(12)
KINDS = ["abc"[row % 3] for row in ROWS]

(OUT / "codecs").mkdir(parents=True, exist_ok=True)
# Names that are numbers would pass for a row in a CSV file.
spectra = pa.table({"400": [row / 3 for row in ROWS], "410": [-row for row in ROWS], "kind": KINDS})
for at, codec in enumerate(["none", "snappy", "gzip", "brotli", "zstd", "lz4"]):
    pages = dict(data_page_version=f"{1 + at % 2}.0", row_group_size=7, store_schema=False)
    pq.write_table(spectra, OUT / "codecs" / f"{codec}.parquet", compression=codec, **pages)

columns = {
    "small": pa.array([row * 1e-9 for row in ROWS], pa.float32()),
    "half": pa.array(np.arange(12, dtype=np.float16) / 4),
    "large": pa.array([2**63 + row * 2**50 for row in ROWS], pa.uint64()),
    "price": [Decimal(row - 5) / 4 for row in ROWS],
    "smokes": [row % 2 == 1 for row in ROWS],
    "ward": pa.array([['1,5 "a";\nb', "süd"][row % 2] for row in ROWS]).dictionary_encode(),
    "vector": [[row, row + 0.5] for row in ROWS],
    "gaps": [{10: None, 11: float("nan")}.get(row, 2.0 * row) for row in ROWS],
    "day": [datetime.date(2020, 1, 1 + row % 2) for row in ROWS],
    "scan": [bytes([row, 255]) for row in ROWS],
    "visits": [[1] * row for row in ROWS],
    "home": [{"zip": row} for row in ROWS],
    "label": KINDS,
    "__index_level_0__": [7 * row for row in ROWS],
}
pq.write_table(pa.table(columns), OUT / "kinds.parquet", store_schema=False)
