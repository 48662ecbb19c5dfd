person: patient_id
columns: [age, pulse, outcome]
metrics: [loss, accuracy]
masks: required
