package dotenv

import "testing"

func TestIsConnectionString(t *testing.T) {
	for want, texts := range map[bool][]string{
		true: {
			"Server=db;Password=x",
			"Server=tcp:db,1433; User Id=ada; Password=x;\r\n",
			"# production\nServer=db;Password=x\nServer=replica;Password=y\n",
			"Server=db;\nDatabase=shop;\nPassword=x;\n",
			"Password=a=b;Server=db",
			"AccountKey=YQ==;AccountName=shop",
			"Endpoint=sb://bus.example/;SharedAccessKey=YQ==",
			"DRIVER={ODBC Driver 18};Server=db;Pwd=x",
			"DSN=shop;UID=ada;PWD=x",
			"host=db password=x",
			"host = db password = 'x y'",
			"client_id=shop&client_secret=x",
			"cn=admin,dc=example",
			"mysql:host=db;dbname=shop",
			"jdbc:db2://db:50000/shop:password=x;",
			"postgres://ada:YQ==@db/shop",
			"DB_USER=ada DB_PASSWORD=x",
		},
		false: {
			"DSN=Server=db;Password=x",
			"DSN=host=db password=x",
			"DSN=mysql:host=db;dbname=shop",
			"dsn=Server=db;Password=x",
			"OPTS=-Xmx1g -Dx=y",
			"MAKEFLAGS=-j4 CC=gcc",
			"DATABASE=jdbc:sqlserver://db;user=ada",
			"url=https://a.example/?b=1&c=2",
			"REDIS=cache:6379,password=x",
			"PASSWORD=x;y=z",
			"ConnectionStrings__Default=db;Password=x",
			"spring.jpa.options=a,b=c",
			"Server='db;Password=x'",
			"export host=db;x=1",
			"host=db\npassword=x y=z\n",
			"greeting=hello world",
		},
	} {
		for _, text := range texts {
			entries, _, err := Parse([]byte(text), "")
			if err != nil || IsConnectionString(entries) != want {
				t.Errorf("%q: want %v; error %v", text, want, err)
			}
		}
	}
}
