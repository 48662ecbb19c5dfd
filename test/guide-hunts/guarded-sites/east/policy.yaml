person: patient_id
metrics: []
