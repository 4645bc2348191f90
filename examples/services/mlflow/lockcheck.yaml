# Needs mlflow with psycopg2 on PATH.
# MLflow 3.10.1 passes: it numbers simultaneous versions of a model correctly.
backend: postgres
program: [mlflow, server, --workers, 1, --port, "{port1}", --artifacts-destination, "{dir}", --backend-store-uri, "postgresql+psycopg2://{user}:{password}@{address}/{database}"]
env: {MLFLOW_DISABLE_TELEMETRY: true, DO_NOT_TRACK: true, MLFLOW_SERVER_ENABLE_JOB_EXECUTION: false}
timeout: 3m
prepare: 'POST /api/2.0/mlflow/registered-models/create {"name": "churn"}'
request: 'POST /api/2.0/mlflow/model-versions/create {"name": "churn", "source": "mlflow-artifacts:/churn"}'
